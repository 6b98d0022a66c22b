switchyard_test(host_command_test
  SOURCES project_test.cpp status_text_test.cpp table_test.cpp
  USES switchyard::host_command_parts)

if(TARGET switchyard)
  add_test(NAME host_command_line COMMAND
    python3 ${CMAKE_CURRENT_SOURCE_DIR}/command_line_test.py $<TARGET_FILE:switchyard>)
  set_tests_properties(host_command_line PROPERTIES LABELS "unit" TIMEOUT 120)
  add_dependencies(host_command_test switchyard-plugin) # asked for its version, also where not all is built
endif()
