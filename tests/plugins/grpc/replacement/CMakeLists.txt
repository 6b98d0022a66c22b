add_subdirectory(next)

# The client is a process of its own: gRPC counts its users in a process.
add_executable(grpc_replacement_client client.cpp)
target_link_libraries(grpc_replacement_client PRIVATE proto_status_next grpcpp switchyard_warnings)

switchyard_test(plugins_grpc_replacement
  SOURCES client_process.cpp footprint.cpp generation.cpp replacing_host.cpp replacement_test.cpp service.cpp
  USES switchyard::host_serve)
add_dependencies(plugins_grpc_replacement grpc grpc_next grpc_replacement_client)
switchyard_long(plugins_grpc_replacement grpc_replacement_client)
target_compile_definitions(plugins_grpc_replacement PRIVATE
  GRPC_PLUGIN="$<TARGET_FILE:grpc>" GRPC_PLUGIN_NEXT="$<TARGET_FILE:grpc_next>"
  CLIENT="$<TARGET_FILE:grpc_replacement_client>")
