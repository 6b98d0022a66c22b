switchyard_test(host_isolate_test
  SOURCES backoff_test.cpp channel_test.cpp isolated_process_test.cpp lane_test.cpp message_test.cpp request_test.cpp
  USES switchyard::host_isolate)
switchyard_fuzz(host_isolate_message SOURCES message_fuzz.cpp USES switchyard::host_isolate_messages
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/message)
switchyard_fuzz(host_isolate_request SOURCES request_fuzz.cpp USES switchyard::host_isolate_messages
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/request)
