switchyard_test(plugins_peering
  SOURCES config_test.cpp decoded_test.cpp describe_test.cpp exported_test.cpp imported_test.cpp USES switchyard::plugin_peering)
