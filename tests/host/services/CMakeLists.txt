switchyard_test(host_services_test
  SOURCES certificates_test.cpp instance_services_test.cpp interfaces_test.cpp journal_test.cpp metrics_test.cpp quiescence_test.cpp threads_test.cpp
  USES switchyard::host_services switchyard::host_tls test_certificates)
switchyard_alone(journal_test.cpp)
