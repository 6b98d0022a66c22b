# Seconds of every file go into the standard library's headers: they are precompiled once, for all libraries, plugins and
# fuzz targets that are C++ alone. No file relies on that; the preset `fuzz` does without, and so finds a forgotten include.
set(standard_headers
  <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <fstream> <functional>
  <future> <map> <memory> <mutex> <optional> <ranges> <set> <span> <sstream> <string> <string_view> <thread>
  <unordered_map> <variant> <vector>)
set(nothing ${PROJECT_BINARY_DIR}/nothing.cpp)
file(CONFIGURE OUTPUT ${nothing} CONTENT "")

# switchyard_headers(level header…): the standard ones and these, for what is optimised so.
function(switchyard_headers level)
  add_library(headers${level} STATIC EXCLUDE_FROM_ALL ${nothing})
  target_compile_options(headers${level} PRIVATE ${level})
  target_precompile_headers(headers${level} PRIVATE ${standard_headers} ${ARGN})
  target_link_libraries(headers${level} PRIVATE switchyard_warnings) # -Wpedantic takes a macro away
endfunction()

function(switchyard_reuse_headers directory)
  get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    get_target_property(sources ${target} SOURCES)
    get_target_property(own ${target} PRECOMPILE_HEADERS)
    get_target_property(options ${target} COMPILE_OPTIONS)
    string(REGEX MATCHALL "-O[2sg]" levels "-O2 ${options}")
    list(GET levels -1 level)
    if(SWITCHYARD_FUZZERS)
      set(level -O0)
    endif()
    if((type MATCHES "^(STATIC|MODULE)_LIBRARY$" OR target MATCHES "^fuzz_") AND NOT own AND NOT sources MATCHES "[.]c(;|$)")
      target_precompile_headers(${target} REUSE_FROM headers${level})
      if(SWITCHYARD_FUZZERS)
        target_compile_options(${target} PRIVATE -fPIC) # as the headers were compiled, in a program too
        set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
      endif()
    endif()
  endforeach()
  get_directory_property(below DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(subdirectory IN LISTS below)
    switchyard_reuse_headers(${subdirectory})
  endforeach()
endfunction()

if(SWITCHYARD_FUZZERS)
  switchyard_headers(-O0 <random> <boost/endian/conversion.hpp> <boost/system/result.hpp>)
  # What clang precompiles names the files of its clone, so it must not come from a cache.
  set_target_properties(headers-O0 PROPERTIES CXX_COMPILER_LAUNCHER "")
  switchyard_reuse_headers(${PROJECT_SOURCE_DIR})
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  switchyard_headers(-O2)
  switchyard_headers(-Og)
  switchyard_headers(-Os <google/protobuf/extension_set.h> <google/protobuf/generated_message_util.h>
    <google/protobuf/map_field_lite.h> <google/protobuf/repeated_field.h> <google/protobuf/wire_format_lite.h>)
  switchyard_reuse_headers(${PROJECT_SOURCE_DIR})
endif()
