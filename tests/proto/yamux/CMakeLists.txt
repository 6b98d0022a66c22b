switchyard_test(yamux_test
  SOURCES header_test.cpp output_test.cpp session_test.cpp keepalive_test.cpp recorded_test.cpp resting_test.cpp talk_test.cpp
  USES switchyard::proto_yamux)
switchyard_alone(recorded_test.cpp)
switchyard_fuzz(yamux_header SOURCES header_fuzz.cpp USES switchyard::proto_yamux
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/header)
switchyard_fuzz(yamux_resting SOURCES resting_fuzz.cpp USES switchyard::proto_yamux
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/resting)
switchyard_fuzz(yamux_session SOURCES session_fuzz.cpp USES switchyard::proto_yamux
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/session)
