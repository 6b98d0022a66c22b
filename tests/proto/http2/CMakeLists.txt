switchyard_test(http2_test
  SOURCES bucket_test.cpp client_walker_test.cpp flood_test.cpp frame_test.cpp insert_test.cpp recorded_test.cpp streams_test.cpp
    walker_test.cpp
  USES switchyard::proto_http2)
switchyard_alone(walker_test.cpp)
switchyard_fuzz(http2_walker SOURCES walker_fuzz.cpp USES switchyard::proto_http2
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
switchyard_fuzz(http2_client_walker SOURCES client_walker_fuzz.cpp USES switchyard::proto_http2
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
