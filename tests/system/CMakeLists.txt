# The real binary and its plugins, from outside. python3's standard library and openssl are all it takes, and
# for gRPC's witness Debian's python3-grpcio.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# switchyard_system_test(file [PYTHON interpreter] [LABELS …]): one ctest for a file of unittest cases. Label `beside`:
# it measures neither time nor memory, so that others may run beside it.
function(switchyard_system_test file)
  cmake_parse_arguments(arg "" "PYTHON" "LABELS" ${ARGN})
  if(NOT arg_PYTHON)
    set(arg_PYTHON ${Python3_EXECUTABLE})
  endif()
  add_test(NAME system:${file} COMMAND ${arg_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${file}.py --verbose)
  set(environment SWITCHYARD_BINARY=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/switchyard
    SWITCHYARD_PLUGINS=${CMAKE_LIBRARY_OUTPUT_DIRECTORY})
  if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    list(APPEND environment SWITCHYARD_SANITIZED=1 ${SWITCHYARD_SANITIZER_OPTIONS})
  endif()
  set_tests_properties(system:${file} PROPERTIES LABELS "system;${arg_LABELS}" TIMEOUT 600 ENVIRONMENT "${environment}")
endfunction()

# What drives the netrpc plugin's client alone.
switchyard_add_plugin(forwarder SOURCES forwarder/forwarder.c MANIFEST forwarder/manifest.json LINK switchyard_warnings)
set_target_properties(forwarder PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

# Versions to swap: netrpc under another number, and a plugin of each fault.
set(swapped ${CMAKE_CURRENT_BINARY_DIR}/swapped)
file(READ ${PROJECT_SOURCE_DIR}/plugins/netrpc/manifest.json manifest)
string(JSON manifest SET "${manifest}" version "\"0.2.0\"")
file(CONFIGURE OUTPUT ${swapped}/netrpc.json CONTENT "${manifest}" @ONLY)
switchyard_add_plugin(netrpc_next
  SOURCES ${PROJECT_SOURCE_DIR}/plugins/netrpc/instance.cpp ${PROJECT_SOURCE_DIR}/plugins/netrpc/plugin.cpp
  MANIFEST ${swapped}/netrpc.json LINK switchyard::plugin_netrpc switchyard_warnings)
set_target_properties(netrpc_next PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${swapped})
set(versions netrpc_next)

# NAME_VERSION.so of SOURCE/SOURCE.c for each of the versions that follow the manifest; its name in capitals is a macro.
function(switchyard_versions name source manifest)
  foreach(version IN LISTS ARGN)
    switchyard_add_plugin(${name}_${version} SOURCES ${source}/${source}.c MANIFEST ${manifest} LINK switchyard_warnings)
    set_target_properties(${name}_${version} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${swapped})
    string(TOUPPER ${version} macro)
    target_compile_definitions(${name}_${version} PRIVATE ${macro})
    list(APPEND versions ${name}_${version})
  endforeach()
  set(versions ${versions} PARENT_SCOPE)
endfunction()

set(faults crash_in_probe crash_in_init trap_in_activate fail_in_init hang_in_init shout_in_init unwell turns_bad crash_in_serve crash_in_health hang_in_health recurses
  hang_in_serve crash_in_destructor hang_in_destructor hang_in_drain leak_connections refuse_connections thread_local thread_key linger_on_loop deadlocks waits_at_gate nice_in_probe nice_in_init
  throw_in_serve block_in_drain exit_in_serve child_crashes slow_to_begin slow_in_serve counts_much backtrace fails_late
  logs_much overflows gives_up)
switchyard_versions(swapped swapped swapped/manifest.json good ${faults})
target_sources(swapped_throw_in_serve PRIVATE swapped/throws.cpp)
foreach(fault IN LISTS faults)
  target_compile_definitions(swapped_${fault} PRIVATE SAYS="${fault}\\n")
endforeach()
# Those that promise an answer in their manifest, and what becomes of the promise.
file(READ swapped/manifest.json manifest)
string(JSON manifest SET "${manifest}" protocols 0 trial "{\"answer\": \"676f6f640a\"}") # "good\n"
file(CONFIGURE OUTPUT ${swapped}/promised.json CONTENT "${manifest}" @ONLY)
switchyard_versions(swapped swapped ${swapped}/promised.json answers wrong_answer no_answer close_at_once)
# Those that are rehearsed up to that answer, and what they would do to the server otherwise.
string(JSON rehearsed SET "${manifest}" rehearse true)
file(CONFIGURE OUTPUT ${swapped}/rehearsed.json CONTENT "${rehearsed}" @ONLY)
switchyard_versions(rehearsed swapped ${swapped}/rehearsed.json good crash_in_activate crash_in_first_health crash_in_serve hang_in_serve crash_in_stop)
string(JSON rehearsed SET "${rehearsed}" requires "[{\"interface\": \"test.nobody/1\", \"optional\": true}]")
file(CONFIGURE OUTPUT ${swapped}/rehearsed_user.json CONTENT "${rehearsed}" @ONLY)
switchyard_versions(rehearsed_user swapped ${swapped}/rehearsed_user.json hang_in_serve not_rehearsed)
target_compile_definitions(rehearsed_user_not_rehearsed PRIVATE CRASH_IN_INIT _GNU_SOURCE)
# Those whose protocol only a listener leads to.
foreach(version named untagged is_gauged)
  string(JSON manifest SET "${manifest}" protocols 0 "{\"name\": \"test.${version}\"}")
  file(CONFIGURE OUTPUT ${swapped}/${version}.json CONTENT "${manifest}" @ONLY)
  switchyard_versions(swapped swapped ${swapped}/${version}.json ${version})
endforeach()
target_compile_definitions(swapped_wrong_answer PRIVATE SAYS="nonsense\\n")
target_compile_definitions(swapped_unwell PRIVATE UNWELL_AFTER=2)    # it is asked three times before the flip
target_compile_definitions(swapped_turns_bad PRIVATE UNWELL_AFTER=3)

switchyard_versions(lingerer lingerer lingerer/manifest.json raft netrpc)

# Its drain lasts as long as it has an heir.
switchyard_versions(offerer offerer offerer/manifest.json refusing)

# A plugin that registers with netrpc, and one that holds what a second instance cannot: a fault a version.
switchyard_add_plugin(answerer
  SOURCES answerer/answerer.c MANIFEST answerer/manifest.json LINK switchyard_warnings)
set_target_properties(answerer PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${swapped})
file(READ answerer/manifest.json manifest)
string(JSON manifest SET "${manifest}" exclusive true)
string(JSON manifest SET "${manifest}" state "{\"version\": 1}")
file(CONFIGURE OUTPUT ${swapped}/answerer.json CONTENT "${manifest}" @ONLY)
list(APPEND versions answerer)
switchyard_versions(answerer answerer ${swapped}/answerer.json exclusive crash_in_init needs_provider)
switchyard_versions(answerer answerer answerer/manifest.json hangs drops without_call)
switchyard_versions(exclusive exclusive exclusive/manifest.json good opens_in_check fail_in_start fail_in_quiesce hang_in_quiesce fail_in_take_over
  hang_in_take_over slow_in_take_over unwell unwell_for_good hang_in_health never_goes_on never_ends closes)
target_compile_definitions(exclusive_never_ends PRIVATE NEVER_GOES_ON)
target_compile_definitions(exclusive_unwell_for_good PRIVATE UNWELL FAIL_IN_QUIESCE)
file(READ exclusive/manifest.json manifest)
string(JSON manifest SET "${manifest}" protocols 0 trial "{\"answer\": \"6f6b0a\"}") # "ok\n"
file(CONFIGURE OUTPUT ${swapped}/exclusive_promised.json CONTENT "${manifest}" @ONLY)
switchyard_versions(exclusive exclusive ${swapped}/exclusive_promised.json answers no_answer)
file(READ exclusive/manifest.json manifest)
string(JSON manifest SET "${manifest}" protocols 0 mode "\"descriptor\"")
file(CONFIGURE OUTPUT ${swapped}/exclusive_descriptors.json CONTENT "${manifest}" @ONLY)
switchyard_versions(exclusive exclusive ${swapped}/exclusive_descriptors.json slow_descriptors)
target_compile_definitions(exclusive_slow_descriptors PRIVATE SLOW_IN_TAKE_OVER)
# One that goes on from what the others write, which do not read what it writes.
file(READ exclusive/manifest.json manifest)
string(JSON manifest SET "${manifest}" state "{\"version\": 2, \"reads\": [1]}")
file(CONFIGURE OUTPUT ${swapped}/one_way.json CONTENT "${manifest}" @ONLY)
switchyard_versions(exclusive exclusive ${swapped}/one_way.json one_way crash_in_serve)
target_compile_definitions(exclusive_crash_in_serve PRIVATE SLOW_IN_TAKE_OVER)
# The same behind another tag, beside it in one server.
file(READ exclusive/manifest.json manifest)
string(JSON manifest SET "${manifest}" protocols 0 "{\"name\": \"test.other\", \"tag\": 66}")
string(JSON manifest SET "${manifest}" id "\"test.other\"")
file(CONFIGURE OUTPUT ${swapped}/other.json CONTENT "${manifest}" @ONLY)
switchyard_versions(exclusive exclusive ${swapped}/other.json other)

# Versions of a plugin, one a fault, for `plugin check`.
set(faulty ${CMAKE_CURRENT_BINARY_DIR}/faulty)
function(switchyard_faulty manifest)
  foreach(version IN LISTS ARGN)
    switchyard_add_plugin(faulty_${version} SOURCES faulty/faulty.c MANIFEST ${manifest} LINK switchyard_warnings)
    set_target_properties(faulty_${version} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${faulty})
    string(TOUPPER ${version} macro)
    target_compile_definitions(faulty_${version} PRIVATE ${macro} _GNU_SOURCE)
  endforeach()
endfunction()
switchyard_faulty(faulty/manifest.json good reuses_memory keeps_a_line logs_its_stop leaves_a_descriptor leaves_a_descriptor_each leaves_memory leaves_memory_each
  leaves_a_thread leaves_a_timer keeps_ticking never_drains fails_to_drain keeps_connections blocks_in_serve crashes_on_a_byte hangs_in_stop nodelete
  adopts_and_fails misses_its_backend miscounts_on_a_byte traps_in_activate
  exits_in_stop fails_to_stop blocks_in_send imports_alarm fails_on_a_byte is_full drops_its_own drops_what_it_inherits fills_a_pool traps_in_destroy
  crashes_under_tls leaks_under_tls closes_zero closes_twice killed_by_a_setting closes_and_refuses closes_and_disclaims writes_off_its_loop
  joins_in_drain falls_ill opens_late logs_an_error)
file(READ faulty/manifest.json manifest)
string(JSON user SET "${manifest}" requires "[{\"interface\": \"switchyard.netrpc.client/1\"}]")
file(CONFIGURE OUTPUT ${faulty}/user.json CONTENT "${user}" @ONLY)
switchyard_faulty(${faulty}/user.json keeps_a_table)
string(JSON restarted SET "${user}" requires 0 on_swap "\"restart\"")
file(CONFIGURE OUTPUT ${faulty}/restarted.json CONTENT "${restarted}" @ONLY)
switchyard_faulty(${faulty}/restarted.json wants_a_restart)
string(JSON user SET "${user}" protocols 0 trial "{\"answer\": \"6f6b0a\"}")
file(CONFIGURE OUTPUT ${faulty}/promising_user.json CONTENT "${user}" @ONLY)
switchyard_faulty(${faulty}/promising_user.json knows_one_provider)
string(JSON manifest SET "${manifest}" protocols 0 trial "{\"send\": \"61736b0a\", \"answer\": \"6f6b0a\"}") # "ask\n", "ok\n"
file(CONFIGURE OUTPUT ${faulty}/promised.json CONTENT "${manifest}" @ONLY)
switchyard_faulty(${faulty}/promised.json asserts_when_asked logs_why_it_closes loses_places drains_at_once)
string(JSON manifest REMOVE "${manifest}" protocols 0 trial send)
file(CONFIGURE OUTPUT ${faulty}/greeting.json CONTENT "${manifest}" @ONLY)
switchyard_faulty(${faulty}/greeting.json refuses_tls)
string(JSON manifest SET "${manifest}" exclusive true)
string(JSON manifest SET "${manifest}" state "{\"version\": 1}")
file(CONFIGURE OUTPUT ${faulty}/exclusive.json CONTENT "${manifest}" @ONLY)
switchyard_faulty(${faulty}/exclusive.json goes_on stays_closed serves_on drops_in_quiesce)

target_link_options(faulty_nodelete PRIVATE -Wl,-z,nodelete)

# What the tests labelled so load, for a preset that builds no more.
add_custom_target(smoke DEPENDS switchyard netrpc grpc grpc_echo echo forwarder ${versions})

switchyard_system_test(forwarding LABELS smoke beside)
switchyard_system_test(tls_table LABELS smoke beside)
switchyard_system_test(shipped LABELS beside)
switchyard_system_test(openings LABELS beside)
switchyard_system_test(tls_listener LABELS smoke beside)
switchyard_system_test(server_names LABELS beside)
switchyard_system_test(lifecycle LABELS smoke)
switchyard_system_test(attacks LABELS smoke)
switchyard_system_test(raw_replay LABELS smoke beside)
switchyard_system_test(broken_plugins LABELS beside)
switchyard_system_test(proxy LABELS smoke)
switchyard_system_test(swap LABELS smoke)
set_tests_properties(system:swap PROPERTIES TIMEOUT 1800)  # a soak swaps 1000 times, under the thread sanitizer 200: 1.3 s each there
switchyard_system_test(canary LABELS smoke beside)
switchyard_system_test(stuck_loop LABELS smoke beside)
switchyard_system_test(unread_log LABELS smoke beside)
switchyard_system_test(succession LABELS smoke beside)
switchyard_system_test(isolation LABELS smoke)
switchyard_system_test(crowds LABELS beside)
switchyard_system_test(exclusive LABELS smoke beside)
switchyard_system_test(trust LABELS smoke beside)
switchyard_system_test(crash LABELS smoke)
switchyard_system_test(reload LABELS smoke beside)
switchyard_system_test(survives LABELS smoke)
switchyard_system_test(replaced LABELS smoke beside)
switchyard_system_test(grpc_attacks)
# Under a sanitizer memory and crashes say something else.
if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  switchyard_system_test(plugin_check)
  set_property(TEST system:plugin_check APPEND PROPERTY ENVIRONMENT SWITCHYARD_FAULTY=${faulty})
  set_tests_properties(system:plugin_check PROPERTIES TIMEOUT 1200)  # some 20 000 handshakes: 7 ms each where OpenSSL is set up to prefer P-384
  switchyard_faulty(faulty/manifest.json overflows_a_number overflows_a_buffer)
  target_compile_options(faulty_overflows_a_number PRIVATE -fsanitize=undefined)
  target_link_options(faulty_overflows_a_number PRIVATE -fsanitize=undefined -Wl,-z,undefs) # clang links no runtime to it
  target_compile_options(faulty_overflows_a_buffer PRIVATE -fsanitize=address)
  target_link_options(faulty_overflows_a_buffer PRIVATE -fsanitize=address -Wl,-z,undefs)
  add_library(shortage MODULE shortage/shortage.c)
  target_link_libraries(shortage PRIVATE switchyard_warnings)
  set_target_properties(shortage PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
  switchyard_long(shortage)
  switchyard_system_test(shortage LABELS beside)
  set_property(TEST system:shortage APPEND PROPERTY ENVIRONMENT SWITCHYARD_SHORTAGE=$<TARGET_FILE:shortage>)
  switchyard_system_test(packages)
  switchyard_system_test(under_systemd)
  set_property(TEST system:packages system:under_systemd APPEND PROPERTY ENVIRONMENT SWITCHYARD_BUILD=${PROJECT_BINARY_DIR})
  set_tests_properties(system:packages system:under_systemd PROPERTIES TIMEOUT 3600 SKIP_REGULAR_EXPRESSION "OK \\(skipped=")
endif()

# python3-grpcio is in Debian's python3, whatever other one comes first.
find_program(DEBIAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(DEBIAN_PYTHON)
  switchyard_system_test(grpc_calls PYTHON ${DEBIAN_PYTHON} LABELS smoke beside)
  if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread") # a stack that the thread sanitizer has forgotten matches no suppression
    set_property(TEST system:grpc_calls APPEND PROPERTY ENVIRONMENT ${SWITCHYARD_SANITIZER_OPTIONS}:history_size=7)
  endif()
  switchyard_system_test(stored_plugins PYTHON ${DEBIAN_PYTHON} LABELS beside)
  switchyard_system_test(swap_interfaces PYTHON ${DEBIAN_PYTHON} LABELS beside)
  set_tests_properties(system:swap_interfaces PROPERTIES TIMEOUT 1200)  # in a soak ten streams last a minute, three at a time
endif()
