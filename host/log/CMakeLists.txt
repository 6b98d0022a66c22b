find_package(spdlog REQUIRED)

add_library(host_log STATIC log.cpp sampler.cpp sink.cpp)
add_library(switchyard::host_log ALIAS host_log)
target_include_directories(host_log PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_log PUBLIC spdlog::spdlog PRIVATE switchyard_warnings)
