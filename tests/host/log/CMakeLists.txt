switchyard_test(host_log_test
  SOURCES log_test.cpp sampler_test.cpp sink_test.cpp
  USES switchyard::host_log)
