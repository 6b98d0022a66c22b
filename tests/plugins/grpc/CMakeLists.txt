switchyard_test(plugins_grpc
  SOURCES grpc.cpp client.cpp http2_peer.cpp service.cpp calls_test.cpp connections_test.cpp lifecycle_test.cpp outgoing_test.cpp
    tables_test.cpp
  USES tests_peer switchyard::plugin_grpc ${CMAKE_DL_LIBS})
add_dependencies(plugins_grpc grpc)
