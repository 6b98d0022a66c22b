add_library(tests_raft_simulation STATIC
  simulation/checker.cpp simulation/cluster.cpp simulation/network.cpp simulation/node.cpp
  simulation/packet.cpp simulation/simulated_disk.cpp)
target_include_directories(tests_raft_simulation PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(tests_raft_simulation PUBLIC switchyard::proto_raftwire PRIVATE switchyard_warnings)
switchyard_optimised(tests_raft_simulation)

switchyard_fuzz(raft_core SOURCES core_fuzz.cpp USES switchyard::plugin_raft_core
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
switchyard_fuzz(raft_segment SOURCES segment_fuzz.cpp USES switchyard::plugin_raft_core
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/segment_corpus)
switchyard_fuzz(raft_hand_over SOURCES hand_over_fuzz.cpp ${PROJECT_SOURCE_DIR}/plugins/raft/driver/hand_over.cpp
  USES switchyard::sdk switchyard::plugin_raft_core switchyard::proto_json
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/hand_over_corpus)

switchyard_test(plugins_raft
  SOURCES config_test.cpp core_test.cpp dialogue_test.cpp hand_over_test.cpp log_test.cpp losses_test.cpp node_test.cpp
    node_trouble_test.cpp snapshot_test.cpp
  USES tests_raft_simulation tests_raft_vectors tests_peer switchyard::plugin_raft)
switchyard_alone(dialogue_test.cpp losses_test.cpp)
# tests/run gives it the time that nothing else wants, which for a long while may be none.
switchyard_test(plugins_raft_simulation TIMEOUT 5400 SOURCES simulation_test.cpp
  USES tests_raft_simulation switchyard::plugin_raft_core)

# The core once more, with mistakes in it that can be switched on. The sanitizers have nothing to say about those.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Sanitized")
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  set(mutate ${CMAKE_CURRENT_SOURCE_DIR}/mutants/mutate.py)
  execute_process(COMMAND ${Python3_EXECUTABLE} -B ${mutate} --list OUTPUT_VARIABLE mutated COMMAND_ERROR_IS_FATAL ANY)
  get_target_property(sources plugin_raft_core SOURCES)
  set(all)
  set(originals)
  set(outputs)
  foreach(source IN LISTS sources)
    if(source IN_LIST mutated)
      list(APPEND all ${CMAKE_CURRENT_BINARY_DIR}/${source})
      list(APPEND outputs ${CMAKE_CURRENT_BINARY_DIR}/${source})
      list(APPEND originals ${PROJECT_SOURCE_DIR}/plugins/raft/${source})
    else()
      list(APPEND all ${PROJECT_SOURCE_DIR}/plugins/raft/${source})
    endif()
    get_source_file_property(alone ${PROJECT_SOURCE_DIR}/plugins/raft/${source}
      TARGET_DIRECTORY plugin_raft_core SKIP_UNITY_BUILD_INCLUSION)
    if(alone)
      list(GET all -1 copy)
      switchyard_alone(${copy})
    endif()
  endforeach()
  add_custom_command(OUTPUT ${outputs}
    COMMAND ${Python3_EXECUTABLE} -B ${mutate} ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}
    DEPENDS ${mutate} ${originals})
  add_library(tests_raft_mutants STATIC ${all})
  target_include_directories(tests_raft_mutants PUBLIC ${PROJECT_SOURCE_DIR})
  target_compile_definitions(tests_raft_mutants PUBLIC BOOST_ENABLE_ASSERT_HANDLER)
  target_link_libraries(tests_raft_mutants PUBLIC switchyard::proto_raftwire)
  switchyard_test(plugins_raft_mutants
    SOURCES mutants_test.cpp
    USES tests_raft_simulation tests_raft_mutants)
endif()
