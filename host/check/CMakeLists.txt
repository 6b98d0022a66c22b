# What `plugin check` puts a plugin through: whole servers, in processes of their own.
add_library(host_check STATIC
  answers.cpp check.cpp file_cases.cpp heap_gauge.cpp life_cases.cpp peer.cpp process_state.cpp scratch.cpp
  served.cpp served_child.cpp sleep_watch.cpp swap_case.cpp tls_case.cpp traffic_cases.cpp trial_certificate.cpp verdicts.cpp)
add_library(switchyard::host_check ALIAS host_check)
target_include_directories(host_check PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_check
  PUBLIC switchyard::host_plugin
  PRIVATE switchyard::host_control switchyard::host_file switchyard::host_json switchyard::host_serve switchyard::host_tls
    switchyard::proto_x509 switchyard_warnings)
