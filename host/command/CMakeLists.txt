# What stands by itself; the tests use it.
add_library(host_command_parts STATIC
  metrics.cpp project.cpp report.cpp server_answer.cpp status.cpp status_text.cpp table.cpp version.cpp)
add_library(switchyard::host_command_parts ALIAS host_command_parts)
target_compile_definitions(host_command_parts PRIVATE SWITCHYARD_VERSION="${PROJECT_VERSION}")
target_link_libraries(host_command_parts
  PUBLIC switchyard::host_config switchyard::host_control switchyard::host_file switchyard::host_json
  PRIVATE switchyard::sdk switchyard_warnings)

# What an author of plugins asks for.
add_library(host_command_author STATIC author.cpp plugin_check.cpp plugin_new.cpp)
add_library(switchyard::host_command_author ALIAS host_command_author)
target_link_libraries(host_command_author
  PUBLIC switchyard::host_command_parts
  PRIVATE switchyard::host_check switchyard::host_json switchyard_warnings)

# Every command, and with serve and check the whole host.
if(TARGET switchyard::host_plugin AND TARGET switchyard::host_serve)
  add_library(host_command STATIC
    cert_create.cpp check.cpp cluster.cpp command_line.cpp confirm.cpp members.cpp offline.cpp peering.cpp plugin_command.cpp plugin_hash.cpp plugin_list.cpp plugin_swap.cpp plugin_why.cpp proxy.cpp reload.cpp serve.cpp)
  add_library(switchyard::host_command ALIAS host_command)
  target_link_libraries(host_command
    PUBLIC switchyard::host_command_author switchyard::host_command_parts switchyard::host_plugin switchyard::host_proxy
      switchyard::host_serve
    PRIVATE switchyard::host_check switchyard::host_crash switchyard::host_swap switchyard::proto_x509 switchyard_warnings)

  add_executable(switchyard ${PROJECT_SOURCE_DIR}/host/main.cpp)
  target_link_libraries(switchyard PRIVATE switchyard::host_check switchyard::host_command switchyard::host_isolate_child switchyard_warnings)
endif()

# The same for authors of plugins, who need no server.
add_executable(switchyard-plugin ${PROJECT_SOURCE_DIR}/host/author_main.cpp)
target_link_libraries(switchyard-plugin
  PRIVATE switchyard::host_check switchyard::host_command_author switchyard::host_isolate_child switchyard::host_plugin switchyard_warnings)
