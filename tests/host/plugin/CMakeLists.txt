switchyard_test(host_plugin_file_test
  SOURCES elf_test.cpp manifest_test.cpp refusal_test.cpp verify_test.cpp
  USES switchyard::host_plugin_file)
switchyard_test(host_plugin_test
  SOURCES control_call_test.cpp handed_over_test.cpp late_return_test.cpp library_test.cpp order_test.cpp plugin_set_test.cpp probe_test.cpp staging_test.cpp trust_test.cpp
    ../broken_plugins/probe_main.cpp
  USES switchyard::host_plugin ${CMAKE_DL_LIBS})
foreach(test host_plugin_file_test host_plugin_test)
  add_dependencies(${test} plugin_fixtures)
endforeach()

switchyard_fuzz(host_plugin_verify SOURCES verify_fuzz.cpp USES switchyard::host_plugin_file
  CORPUS ${PROJECT_BINARY_DIR}/tests/host/broken_plugins/fixtures)
switchyard_fuzz(host_plugin_manifest SOURCES manifest_fuzz.cpp USES switchyard::host_plugin_file
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/manifest)
if(SWITCHYARD_FUZZERS)
  add_dependencies(fuzz_host_plugin_verify plugin_fixtures)
endif()
