switchyard_test(sdk_echo SOURCES echo_test.cpp USES tests_peer switchyard::sdk ${CMAKE_DL_LIBS})
add_dependencies(sdk_echo echo)
switchyard_test(sdk_pump SOURCES pump_test.cpp USES tests_peer switchyard::sdk)
switchyard_test(sdk_wrapper
  SOURCES boundary_test.cpp connection_test.cpp dial_test.cpp interfaces_test.cpp loops_test.cpp outstanding_test.cpp
    plugin_test.cpp raft_test.cpp registrar_test.cpp signal_test.cpp task_test.cpp visitors_test.cpp workers_test.cpp
  USES tests_peer switchyard::sdk)
switchyard_alone(raft_test.cpp)
switchyard_test(sdk_grpc
  SOURCES grpc_client_test.cpp grpc_services_test.cpp USES tests_peer switchyard::sdk)

set(greeter ${PROJECT_SOURCE_DIR}/sdk/example/grpc_greeter)
switchyard_test(sdk_greeter
  SOURCES greeter_message_test.cpp greeter_test.cpp ${greeter}/greeter.c ${greeter}/message.c ${greeter}/stream.c
  USES switchyard::sdk)

# A plugin in C++, and a second copy of its file: the loader takes the same file for the same object.
switchyard_add_plugin(shout SOURCES cpp_plugin/plugin.cpp MANIFEST cpp_plugin/manifest.json LINK switchyard_warnings)
set(copy ${CMAKE_CURRENT_BINARY_DIR}/shout-copy.so)
set_target_properties(shout PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_custom_command(TARGET shout POST_BUILD COMMAND ${CMAKE_COMMAND} -E copy $<TARGET_FILE:shout> ${copy})
switchyard_test(sdk_cpp_plugin SOURCES cpp_plugin_test.cpp USES tests_peer switchyard::sdk ${CMAKE_DL_LIBS})
target_compile_definitions(sdk_cpp_plugin PRIVATE SHOUT_PLUGIN="$<TARGET_FILE:shout>" SHOUT_PLUGIN_COPY="${copy}")
add_dependencies(sdk_cpp_plugin shout)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU) # the only one that makes unique symbols
  add_library(shout_plain MODULE cpp_plugin/plugin.cpp)
  target_include_directories(shout_plain PRIVATE $<TARGET_PROPERTY:shout,INCLUDE_DIRECTORIES>)
  target_link_libraries(shout_plain PRIVATE switchyard::sdk)
  set_target_properties(shout_plain PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
    CXX_VISIBILITY_PRESET default VISIBILITY_INLINES_HIDDEN OFF)
  target_compile_definitions(sdk_cpp_plugin PRIVATE SHOUT_PLUGIN_PLAIN="$<TARGET_FILE:shout_plain>")
  add_dependencies(sdk_cpp_plugin shout_plain)
endif()

switchyard_fuzz(sdk_echo_config
  SOURCES echo_config_fuzz.cpp ${PROJECT_SOURCE_DIR}/sdk/example/echo/config.c
  USES switchyard::sdk switchyard::host_json CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/echo_config)
switchyard_fuzz(sdk_greeter_message
  SOURCES greeter_message_fuzz.cpp ${greeter}/message.c
  USES switchyard::sdk CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/greeter_message)

# Interfaces that nothing provides yet, as their consumers will use them.
add_executable(sdk_interface_consumers interface_consumers_test.c)
target_link_libraries(sdk_interface_consumers PRIVATE switchyard::sdk switchyard_warnings)
add_test(NAME sdk_interface_consumers COMMAND sdk_interface_consumers)
set_tests_properties(sdk_interface_consumers PROPERTIES LABELS unit TIMEOUT 60)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME sdk_manifest COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/manifest_test.py
  ${CMAKE_COMMAND} ${PROJECT_SOURCE_DIR}/sdk/cmake/SwitchyardManifest.cmake)
set_tests_properties(sdk_manifest PROPERTIES LABELS unit TIMEOUT 120)

# What runs compilers is the same under every preset: once is enough.
if(NOT "${CMAKE_C_FLAGS}" MATCHES "-fsanitize=")
  add_test(NAME sdk_headers COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/header_matrix.py
    ${PROJECT_SOURCE_DIR}/sdk/include ${CMAKE_CURRENT_SOURCE_DIR} gcc=g++ clang=clang++)
  add_test(NAME sdk_outside_build
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/outside_build.py ${PROJECT_BINARY_DIR} gcc clang)
  set_tests_properties(sdk_headers sdk_outside_build PROPERTIES LABELS unit TIMEOUT 900) # a build may run beside them
  add_test(NAME sdk_outside_echo COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/outside_echo.py --verbose)
  add_test(NAME sdk_outside_templates
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/outside_templates.py --verbose)
  set_tests_properties(sdk_outside_echo sdk_outside_templates PROPERTIES LABELS "system;beside" TIMEOUT 900 ENVIRONMENT
    "SWITCHYARD_BUILD=${PROJECT_BINARY_DIR};SWITCHYARD_BINARY=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/switchyard")
  set_tests_properties(sdk_outside_templates PROPERTIES TIMEOUT 2700) # a soak swaps 11 MB of Rust 1000 times
endif()
