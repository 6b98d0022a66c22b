switchyard_test(plugins_netrpc
  SOURCES netrpc.cpp yamux_peer.cpp client_test.cpp endpoints_test.cpp lifecycle_test.cpp limits_test.cpp multi_test.cpp
    backlog_test.cpp read_pace_test.cpp recorded_test.cpp single_test.cpp
  USES tests_peer switchyard::proto_netrpc switchyard::proto_yamux switchyard::sdk ${CMAKE_DL_LIBS})
add_dependencies(plugins_netrpc netrpc)
switchyard_fuzz(netrpc_conversation SOURCES conversation_fuzz.cpp USES tests_peer switchyard::plugin_netrpc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/conversation)
switchyard_alone(multi_test.cpp)
