# A running server follows its configuration file.
add_library(host_reload STATIC changeover.cpp difference.cpp draft.cpp overlap.cpp planning.cpp reading.cpp reloads.cpp restarts.cpp selection.cpp)
add_library(switchyard::host_reload ALIAS host_reload)
target_include_directories(host_reload PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_reload
  PUBLIC switchyard::host_config switchyard::host_plugin switchyard::host_swap host_asio
  PRIVATE switchyard::host_control switchyard::host_json switchyard::host_listen switchyard_warnings)
