switchyard_test(host_serve_test
  SOURCES dial_service_test.cpp dispatch_switch_test.cpp loop_service_test.cpp loop_watch_test.cpp plugin_log_test.cpp resolver_test.cpp
  USES switchyard::host_serve test_certificates)
