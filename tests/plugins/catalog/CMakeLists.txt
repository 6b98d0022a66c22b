switchyard_test(plugins_catalog
  SOURCES store_test.cpp kvs_test.cpp watches_test.cpp image_test.cpp command_test.cpp config_test.cpp
    registration_test.cpp txn_test.cpp archive_test.cpp line_test.cpp parts_test.cpp config_entries_test.cpp
    prepared_queries_test.cpp peerings_test.cpp health_view_test.cpp herds_test.cpp imported_test.cpp
    current_test.cpp lock_delays_test.cpp names_test.cpp observers_test.cpp
  USES switchyard::plugin_catalog tests_peer)
switchyard_fuzz(catalog_command SOURCES command_fuzz.cpp USES switchyard::plugin_catalog_state
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/command)
