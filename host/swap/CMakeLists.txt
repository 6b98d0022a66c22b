# The rules of a swap. Pure.
add_library(host_swap_rules STATIC admission.cpp canary_terms.cpp course.cpp judgement.cpp swap_record.cpp)
add_library(switchyard::host_swap_rules ALIAS host_swap_rules)
target_link_libraries(host_swap_rules
  PUBLIC switchyard::host_config switchyard::host_plugin_file
  PRIVATE switchyard::host_json switchyard_warnings)

# One version of a plugin after another while the server serves.
add_library(host_swap STATIC canary.cpp candidate.cpp configured_file.cpp departure.cpp flip.cpp hand_over.cpp kept_copies.cpp losses.cpp probation.cpp real_time.cpp swap.cpp swap_plan.cpp swap_records.cpp swaps.cpp trial.cpp unloading.cpp users.cpp)
add_library(switchyard::host_swap ALIAS host_swap)
target_link_libraries(host_swap
  PUBLIC switchyard::host_swap_rules switchyard::host_crash switchyard::host_plugin host_asio
  PRIVATE switchyard::host_control switchyard::host_file switchyard::host_json switchyard_warnings)
