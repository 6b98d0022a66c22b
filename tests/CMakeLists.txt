find_package(GTest REQUIRED)
include(GoogleTest)

if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread")
  set(SWITCHYARD_SANITIZER_OPTIONS TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp)
elseif(CMAKE_CXX_FLAGS MATCHES "-fsanitize=address")
  # gcc 12 takes what lies before a loaded library's thread-locals for their bounds when they begin 16 bytes into a page,
  # and the search for leaks dies there (google/sanitizers#1322). It finds them without that: the loader has allocated them.
  set(SWITCHYARD_SANITIZER_OPTIONS ASAN_OPTIONS=intercept_tls_get_addr=0)
endif()

# Speed is the libraries' own: a test is compiled for whoever waits for the build. The sanitizers' builds have its line numbers.
add_compile_options("$<$<AND:$<CONFIG:RelWithDebInfo>,$<COMPILE_LANGUAGE:CXX>>:-Og;-g0>")
# But not these: what computes for minutes, and what is measured.
function(switchyard_optimised target)
  target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O2>)
endfunction()

# What only the stage `long` needs is no part of a release's `all`: a first `make test` has no time for it.
add_custom_target(long)
function(switchyard_long)
  add_dependencies(long ${ARGN})
  if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
    set_target_properties(${ARGN} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endfunction()

add_library(switchyard_test_options INTERFACE)
target_link_libraries(switchyard_test_options INTERFACE switchyard_warnings GTest::gtest GTest::gmock)

add_library(tests_precompiled STATIC precompiled.cpp)
set_target_properties(tests_precompiled PROPERTIES POSITION_INDEPENDENT_CODE OFF)
target_compile_options(tests_precompiled PRIVATE -fPIE) # as the programs that reuse its header
target_link_libraries(tests_precompiled PRIVATE switchyard_test_options)
target_precompile_headers(tests_precompiled PRIVATE precompiled.hpp)

add_library(tests_directories STATIC directories.cpp)
target_include_directories(tests_directories PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(tests_directories PRIVATE
  SWITCHYARD_SOURCE_DIR="${PROJECT_SOURCE_DIR}" SWITCHYARD_BINARY_DIR="${PROJECT_BINARY_DIR}")
target_link_libraries(tests_directories PRIVATE switchyard_warnings)

# switchyard_test(name [TIMEOUT seconds] SOURCES … USES …): one GoogleTest program; every TEST in it is a ctest.
function(switchyard_test name)
  cmake_parse_arguments(arg "" "LABEL;TIMEOUT" "SOURCES;USES" ${ARGN})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 600)
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE switchyard_test_options tests_directories GTest::gtest_main ${arg_USES})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_precompile_headers(${name} REUSE_FROM tests_precompiled)
    list(FILTER arg_SOURCES INCLUDE REGEX "[.]c$")
    if(arg_SOURCES)
      set_source_files_properties(${arg_SOURCES} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
      set_target_properties(${name} PROPERTIES UNITY_BUILD OFF) # the header is precompiled for C++ alone
    endif()
  endif()
  if(SWITCHYARD_SANITIZER_OPTIONS)
    set(environment ENVIRONMENT ${SWITCHYARD_SANITIZER_OPTIONS})
  endif()
  gtest_discover_tests(${name} TEST_PREFIX "${name}:" PROPERTIES LABELS "unit;${arg_LABEL}" TIMEOUT ${arg_TIMEOUT}
    ${environment} DISCOVERY_TIMEOUT 60)
endfunction()

# switchyard_fuzz(name SOURCES … USES … CORPUS dir): a libFuzzer target, run for a bounded time by ctest.
# SWITCHYARD_FUZZ_SECONDS in the environment of the build's configuration sets the time.
add_custom_target(fuzzers)
set(SWITCHYARD_FUZZ_SECONDS 10 CACHE STRING "seconds each fuzz target runs as a test")
function(switchyard_fuzz name)
  cmake_parse_arguments(arg "" "CORPUS" "SOURCES;USES" ${ARGN})
  if(NOT SWITCHYARD_FUZZERS)
    return()
  endif()
  add_executable(fuzz_${name} EXCLUDE_FROM_ALL ${arg_SOURCES})
  target_include_directories(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  target_link_libraries(fuzz_${name} PRIVATE switchyard_warnings ${arg_USES})
  add_dependencies(fuzzers fuzz_${name})
  set(found ${CMAKE_CURRENT_BINARY_DIR}/found_${name})
  file(MAKE_DIRECTORY ${found})
  add_test(NAME fuzz:${name} COMMAND fuzz_${name} -max_total_time=${SWITCHYARD_FUZZ_SECONDS}
    -timeout=25 -rss_limit_mb=1024 -print_final_stats=1 ${found} ${arg_CORPUS})
  set_tests_properties(fuzz:${name} PROPERTIES LABELS fuzz TIMEOUT 7200)
endfunction()

if(CMAKE_BUILD_TYPE STREQUAL "Sanitized") # the release build meets the foreign programs; `smoke` names what it needs
  set(foreign EXCLUDE_FROM_ALL)
endif()
foreach(folder tidy peer proto sdk host plugins system)
  add_subdirectory(${folder})
endforeach()
add_subdirectory(interop ${foreign})
