find_package(prometheus-cpp CONFIG REQUIRED COMPONENTS core)

add_library(host_serve STATIC
  dial_service.cpp give_to_plugin.cpp handshake.cpp health_watch.cpp host_metrics.cpp loop_service.cpp loop_watch.cpp plugin_log.cpp refusal_log.cpp
  requests.cpp resolver.cpp run.cpp serve.cpp server.cpp stages.cpp status.cpp succession_service.cpp supervisor.cpp timer_service.cpp)
add_library(switchyard::host_serve ALIAS host_serve)
target_include_directories(host_serve PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(host_serve PRIVATE SWITCHYARD_VERSION="${PROJECT_VERSION}")
target_link_libraries(host_serve
  PUBLIC switchyard::host_config switchyard::host_connection switchyard::host_listen
    switchyard::host_log switchyard::host_plugin switchyard::host_route switchyard::host_services
    switchyard::host_sniff switchyard::host_tls
  PRIVATE switchyard::host_cluster switchyard::host_control switchyard::host_crash switchyard::host_file switchyard::host_isolate switchyard::host_json switchyard::host_reload switchyard::host_swap prometheus-cpp::core switchyard_warnings)
