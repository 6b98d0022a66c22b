add_library(host_cluster STATIC cluster.cpp plugin_commands.cpp)
add_library(switchyard::host_cluster ALIAS host_cluster)
target_include_directories(host_cluster PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_cluster
  PUBLIC switchyard::host_control switchyard::host_services
  PRIVATE switchyard::host_config switchyard::host_json switchyard::host_plugin switchyard_warnings)
switchyard_alone(plugin_commands.cpp)
