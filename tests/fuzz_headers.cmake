# Without optimisation much of clang's time goes into the standard library's headers and their templates: they are
# precompiled once for all fuzz targets and the libraries below them.
add_library(fuzz_headers STATIC precompiled.cpp)
target_precompile_headers(fuzz_headers PRIVATE
  <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <fstream> <functional>
  <future> <map> <memory> <mutex> <optional> <random> <ranges> <set> <span> <sstream> <string> <string_view> <thread>
  <unordered_map> <variant> <vector> <boost/endian/conversion.hpp> <boost/system/result.hpp>)
# What clang precompiles names the files of its clone, so it must not come from a cache.
set_target_properties(fuzz_headers PROPERTIES CXX_COMPILER_LAUNCHER "")

function(switchyard_reuse_fuzz_headers directory)
  get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
  list(REMOVE_ITEM targets fuzz_headers tests_precompiled)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    get_target_property(sources ${target} SOURCES)
    if((type STREQUAL "STATIC_LIBRARY" OR target MATCHES "^fuzz_") AND NOT sources MATCHES "[.]c(;|$)")
      target_precompile_headers(${target} REUSE_FROM fuzz_headers)
      target_compile_options(${target} PRIVATE -fPIC) # as the headers were compiled, in a program too
      set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
    endif()
  endforeach()
  get_directory_property(below DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(subdirectory IN LISTS below)
    switchyard_reuse_fuzz_headers(${subdirectory})
  endforeach()
endfunction()
switchyard_reuse_fuzz_headers(${PROJECT_SOURCE_DIR})
