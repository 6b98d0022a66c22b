switchyard_test(host_swap_rules_test
  SOURCES admission_test.cpp canary_terms_test.cpp course_test.cpp judgement_test.cpp
  USES switchyard::host_swap_rules switchyard::host_json)
switchyard_test(host_swap_test
  SOURCES swaps_test.cpp ../broken_plugins/probe_main.cpp
  USES switchyard::host_swap switchyard::host_control)
add_dependencies(host_swap_test plugin_fixtures)
switchyard_test(host_swap_trial_test SOURCES trial_test.cpp USES switchyard::host_swap)
switchyard_test(host_swap_real_time_test SOURCES real_time_test.cpp USES switchyard::host_swap)
switchyard_test(host_swap_records_test SOURCES swap_records_test.cpp USES switchyard::host_swap)
switchyard_fuzz(host_swap_records SOURCES swap_records_fuzz.cpp USES switchyard::host_swap_rules
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
