find_package(OpenSSL 3.0 REQUIRED COMPONENTS Crypto)

switchyard_test(consul_test SOURCES chunking_test.cpp config_defaults_test.cpp discovery_chain_test.cpp distance_test.cpp duration_test.cpp exported_services_test.cpp query_template_test.cpp recorded_test.cpp structure_test.cpp time_test.cpp
  USES switchyard::proto_consul switchyard::proto_netrpc OpenSSL::Crypto)
switchyard_fuzz(consul_structure SOURCES structure_fuzz.cpp USES switchyard::proto_consul
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
switchyard_fuzz(consul_duration SOURCES duration_fuzz.cpp USES switchyard::proto_consul
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/durations)
switchyard_fuzz(consul_chunking SOURCES chunking_fuzz.cpp USES switchyard::proto_consul
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/chunks)
switchyard_fuzz(consul_query_template SOURCES query_template_fuzz.cpp USES switchyard::proto_consul
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/templates)
