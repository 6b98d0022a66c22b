switchyard_test(host_control_test
  SOURCES client_test.cpp request_test.cpp server_test.cpp
  USES switchyard::host_control)

switchyard_fuzz(host_control_request SOURCES request_fuzz.cpp USES switchyard::host_control
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
