cmake_minimum_required(VERSION 3.25)
# Of the server and the packages; that of the plugin ABI is in sdk/include/switchyard/version.h.
project(switchyard VERSION 0.1.0 LANGUAGES C CXX)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_C_VISIBILITY_PRESET hidden)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
# Without -DNDEBUG: a broken invariant ends the process in what is shipped, too.
# Hardened as dpkg-buildflags would have it, which CPack does not ask.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g1 -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "${CMAKE_C_FLAGS_RELWITHDEBINFO} -ffunction-sections")
add_link_options($<$<CONFIG:RelWithDebInfo>:LINKER:-z,relro,-z,now>)
# Plugins use a part of each protocol, and the rest would be resident between what they use.
add_link_options($<$<CONFIG:RelWithDebInfo>:LINKER:--gc-sections>)
# Relocations stay resident too: a bit for each, not 24 bytes (DT_RELR, glibc 2.36).
add_link_options($<$<CONFIG:RelWithDebInfo>:LINKER:-z,pack-relative-relocs>)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/switchyard)
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/sdk/cmake)

option(SWITCHYARD_FUZZERS "Build the fuzz targets (clang)" OFF)

include(GNUInstallDirs)
include(CTest)
find_package(Boost 1.81 REQUIRED)
find_package(Threads REQUIRED)

# __FILE__ is from the root of the clone, whose place is thus in no object: a unity build includes by absolute paths.
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)

find_program(CCACHE ccache)
if(CCACHE)
  # Relative paths and one language, so that builds in other folders can find what this one has compiled.
  set(launcher env -u LC_ALL -u LC_CTYPE -u LC_MESSAGES LANG=C.UTF-8
    CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=pch_defines,time_macros)
  # Else a file that the cache lacks is preprocessed twice. Only so are the files of another clone found, though.
  if(NOT DEFINED ENV{CCACHE_NODEPEND})
    list(APPEND launcher CCACHE_DEPEND=1)
  endif()
  list(APPEND launcher ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fpch-preprocess>) # how ccache sees precompiled headers
  endif()
endif()

# Most of a file's time goes into headers that its neighbours need too: presets compile up to 24 files of a target as
# one. But not these: what names things as its neighbours do, and what holds a library that others hold as well.
function(switchyard_alone)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage>) # it takes the files for headers
  # gcc collects its garbage from 128 MiB on, which takes an eighth of its time and saves a fifth of its memory.
  add_compile_options($<$<CONFIG:RelWithDebInfo>:--param=ggc-min-heapsize=1048576>)
endif()

add_library(switchyard_warnings INTERFACE)
target_compile_options(switchyard_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow
  $<$<COMPILE_LANGUAGE:CXX>:-Wconversion>)

# In dependency order: a folder links only to folders above it; tests see everything.
add_subdirectory(proto)
add_subdirectory(sdk)
add_subdirectory(host)
add_subdirectory(plugins)
add_subdirectory(packaging)
if(BUILD_TESTING)
  add_subdirectory(tests)
endif()
if(CMAKE_UNITY_BUILD)
  include(packaging/precompiled_headers.cmake)
endif()
