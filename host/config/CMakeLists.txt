add_library(host_config STATIC
  address.cpp config_error.cpp nearest.cpp parse.cpp rules.cpp)
add_library(switchyard::host_config ALIAS host_config)
target_include_directories(host_config PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_config PUBLIC Boost::headers switchyard::proto_settings PRIVATE switchyard::host_file switchyard::host_json switchyard_warnings)
switchyard_alone(parse.cpp)
