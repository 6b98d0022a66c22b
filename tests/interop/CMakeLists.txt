# Unmodified foreign libraries on the other side. The Go ones are Debian's, in GOPATH mode.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
find_program(GO go REQUIRED)

# switchyard_go(folder SOURCES …): builds the Go program in `folder` as bin/interop_<its last part>.
function(switchyard_go folder)
  cmake_parse_arguments(arg "" "" "SOURCES" ${ARGN})
  list(TRANSFORM arg_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/)
  get_filename_component(name ${folder} NAME)
  set(program ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_${name})
  add_custom_command(OUTPUT ${program}
    COMMAND ${CMAKE_COMMAND} -E env GO111MODULE=off GOPATH=/usr/share/gocode ${GO} build -o ${program} .
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/${folder}
    DEPENDS ${arg_SOURCES} VERBATIM)
  add_custom_target(interop_${name} ALL DEPENDS ${program})
endfunction()

switchyard_go(netrpc SOURCES load.go main.go)
add_test(NAME interop:netrpc COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/netrpc.py --verbose)
set_tests_properties(interop:netrpc PROPERTIES LABELS "interop;beside" TIMEOUT 600 ENVIRONMENT
  "SWITCHYARD_BINARY=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/switchyard;SWITCHYARD_PLUGINS=${CMAKE_LIBRARY_OUTPUT_DIRECTORY};INTEROP_NETRPC=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_netrpc")

add_executable(interop_consul_snapshot consul_snapshot/main.cpp)
target_link_libraries(interop_consul_snapshot PRIVATE switchyard::proto_snapshot switchyard_test_options)
add_test(NAME interop:consul_snapshot COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/consul_snapshot.py --verbose)
set_tests_properties(interop:consul_snapshot PROPERTIES LABELS "interop;beside" TIMEOUT 1800 ENVIRONMENT
  INTEROP_CONSUL_SNAPSHOT=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_consul_snapshot)

switchyard_go(raft SOURCES main.go)
foreach(test raft raft_mixed raft_command raft_long_log raft_rude raft_swap) # but for the first two of ours alone, with what those have
  add_test(NAME interop:${test} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py --verbose)
  set(environment SWITCHYARD_BINARY=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/switchyard
    SWITCHYARD_PLUGINS=${CMAKE_LIBRARY_OUTPUT_DIRECTORY} INTEROP_RAFT=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_raft)
  if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    list(APPEND environment SWITCHYARD_SANITIZED=1 ${SWITCHYARD_SANITIZER_OPTIONS})
  endif()
  set_tests_properties(interop:${test} PROPERTIES LABELS interop TIMEOUT 900 ENVIRONMENT "${environment}")
endforeach()
add_library(still_disk MODULE still_disk.c)
set_target_properties(still_disk PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
set_property(TEST interop:raft_rude APPEND PROPERTY ENVIRONMENT INTEROP_STILL_DISK=$<TARGET_FILE:still_disk>)
# The driver of raft under the thread sanitizer.
set_property(TEST interop:raft_command interop:raft_swap APPEND PROPERTY LABELS smoke)

# Versions of raft that cannot go on, each for a reason of its own.
set(versions ${CMAKE_CURRENT_BINARY_DIR}/raft_versions)
foreach(version crash_in_probe refuses hangs unwell unwell_for_good)
  switchyard_add_plugin(raft_${version}
    SOURCES raft_versions/version.cpp
    MANIFEST ${PROJECT_SOURCE_DIR}/plugins/raft/manifest.json LINK switchyard::plugin_raft switchyard_warnings)
  set_target_properties(raft_${version} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${versions})
  string(TOUPPER ${version} macro)
  target_compile_definitions(raft_${version} PRIVATE ${macro})
  switchyard_long(raft_${version})
endforeach()
target_compile_definitions(raft_unwell_for_good PRIVATE UNWELL GIVES_NOTHING_BACK)
add_dependencies(smoke raft raft_kv raft_load raft_crash_in_probe raft_refuses raft_hangs raft_unwell raft_unwell_for_good)
set_property(TEST interop:raft_swap APPEND PROPERTY ENVIRONMENT INTEROP_RAFT_VERSIONS=${versions})

# Consul's client agent with one server of ours behind it, and with three that fail; in a soak all of it with three, and with Consul's own.
switchyard_go(agent/serfad SOURCES events.go main.go)
add_test(NAME interop:agent COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/agent.py --verbose)
add_test(NAME interop:agent_faults COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/agent.py --servers 3 --only faults,swaps --verbose)
add_test(NAME interop:agent_cluster COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/agent.py --servers 3 --verbose)
set_tests_properties(interop:agent interop:agent_faults interop:agent_cluster PROPERTIES LABELS interop TIMEOUT 900 SKIP_RETURN_CODE 77 ENVIRONMENT
  "SWITCHYARD_BINARY=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/switchyard;SWITCHYARD_PLUGINS=${CMAKE_LIBRARY_OUTPUT_DIRECTORY};INTEROP_SERFAD=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_serfad")
set_property(TEST interop:agent APPEND PROPERTY LABELS beside)
set_tests_properties(interop:agent PROPERTIES COST 90) # seconds: the longest begin first, also in a first run
add_test(NAME interop:agent_reference COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/agent.py --reference --verbose)
set_tests_properties(interop:agent_reference PROPERTIES LABELS interop TIMEOUT 900 ENVIRONMENT
  "INTEROP_SERFAD=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_serfad")

# The client of the benchmarks, which checks what it reads.
set(rpcbench ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_catalog)
file(GLOB rpcbench_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/bench/rpcbench/*.go)
add_custom_command(OUTPUT ${rpcbench}
  COMMAND ${CMAKE_COMMAND} -E env GO111MODULE=off GOPATH=/usr/share/gocode ${GO} build -o ${rpcbench} .
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/tests/bench/rpcbench DEPENDS ${rpcbench_sources} VERBATIM)
add_custom_target(interop_catalog ALL DEPENDS ${rpcbench})
add_test(NAME interop:catalog COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog.py --verbose)
set(environment SWITCHYARD_BINARY=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/switchyard
  SWITCHYARD_PLUGINS=${CMAKE_LIBRARY_OUTPUT_DIRECTORY} INTEROP_CATALOG=${rpcbench})
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  list(APPEND environment SWITCHYARD_SANITIZED=1 ${SWITCHYARD_SANITIZER_OPTIONS})
endif()
add_test(NAME interop:catalog_large COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog_large.py --verbose)
set_tests_properties(interop:catalog interop:catalog_large PROPERTIES LABELS interop TIMEOUT 900 ENVIRONMENT "${environment}")
set_property(TEST interop:catalog APPEND PROPERTY ENVIRONMENT INTEROP_STILL_DISK=$<TARGET_FILE:still_disk> INTEROP_RAFT_VERSIONS=${versions})
add_test(NAME interop:catalog_archive COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog_archive.py --verbose)
set_tests_properties(interop:catalog_archive PROPERTIES LABELS "interop;beside" TIMEOUT 900 ENVIRONMENT "${environment}")
add_test(NAME interop:catalog_agents COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog_agents.py --verbose)
add_test(NAME interop:catalog_herds COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog_herds.py --verbose)
add_test(NAME interop:catalog_peers COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog_peers.py --verbose)
add_test(NAME interop:catalog_sessions COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog_sessions.py --verbose)
add_test(NAME interop:catalog_mixed COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog_mixed.py --verbose)
set_tests_properties(interop:catalog_mixed PROPERTIES LABELS "interop;beside" TIMEOUT 900 SKIP_RETURN_CODE 77 ENVIRONMENT
  "${environment};INTEROP_SERFAD=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_serfad")
add_test(NAME interop:dialogues COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/dialogues.py)
add_test(NAME interop:rpc_replay COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/rpc_replay.py)
set_tests_properties(interop:catalog_agents interop:catalog_herds interop:catalog_peers interop:catalog_sessions interop:dialogues interop:rpc_replay PROPERTIES LABELS "interop;beside" TIMEOUT 300 ENVIRONMENT "${environment}")
set_property(TEST interop:rpc_replay APPEND PROPERTY ENVIRONMENT INTEROP_SERFAD=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_serfad)

# python3-grpcio is in Debian's python3, whatever other one comes first; npm brings the rest at the first run.
find_program(DEBIAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(TARGET grpc AND DEBIAN_PYTHON)
  add_test(NAME interop:catalog_grpc COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/catalog_grpc.py --verbose)
  set_tests_properties(interop:catalog_grpc PROPERTIES LABELS "interop;beside" TIMEOUT 300 ENVIRONMENT "${environment}")
  set_property(TEST interop:catalog_grpc APPEND PROPERTY ENVIRONMENT INTEROP_STILL_DISK=$<TARGET_FILE:still_disk>)
  foreach(part peering peering_strangers peering_load)
    add_test(NAME interop:${part} COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${part}.py --verbose)
    set_tests_properties(interop:${part} PROPERTIES LABELS "interop;beside" TIMEOUT 900 ENVIRONMENT "${environment}")
  endforeach()
  set_tests_properties(interop:peering PROPERTIES COST 130)
  add_library(wrong_clock MODULE wrong_clock.c)
  set_target_properties(wrong_clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
  set_property(TEST interop:peering_strangers APPEND PROPERTY ENVIRONMENT INTEROP_WRONG_CLOCK=$<TARGET_FILE:wrong_clock>)

  switchyard_go(grpc SOURCES main.go)
  add_test(NAME interop:grpc COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/grpc_clients.py --verbose)
  set_tests_properties(interop:grpc PROPERTIES LABELS "interop;beside" TIMEOUT 1800 ENVIRONMENT
    "SWITCHYARD_BINARY=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/switchyard;SWITCHYARD_PLUGINS=${CMAKE_LIBRARY_OUTPUT_DIRECTORY};INTEROP_GRPC=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_grpc")

  # By itself: it reports how late calls were.
  add_executable(interop_grpc_load grpc_load/main.cpp)
  target_link_libraries(interop_grpc_load PRIVATE grpcpp switchyard_warnings)
  switchyard_optimised(interop_grpc_load)
  foreach(name swap swap_many_loops)
    add_test(NAME interop:${name} COMMAND ${DEBIAN_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/swap_clients.py --verbose)
  endforeach()
  set_tests_properties(interop:swap interop:swap_many_loops PROPERTIES LABELS interop TIMEOUT 3600 RUN_SERIAL TRUE ENVIRONMENT
    "SWITCHYARD_BINARY=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/switchyard;SWITCHYARD_PLUGINS=${CMAKE_LIBRARY_OUTPUT_DIRECTORY};INTEROP_NETRPC=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/interop_netrpc;INTEROP_GRPC_LOAD=$<TARGET_FILE:interop_grpc_load>;NETRPC_NEXT=$<TARGET_FILE:netrpc_next>;GRPC_NEXT=$<TARGET_FILE:grpc_next>")
  set_property(TEST interop:swap_many_loops APPEND PROPERTY ENVIRONMENT SWITCHYARD_LOOPS=8 SWITCHYARD_SOAK=) # small in a soak too
endif()
