# fixture(name macros …): fixture.c as <name>.so, with the flags of switchyard_add_plugin() and, when a
# macro asks for it, what that would prevent. Uninstrumented: its crashes are to be real ones.
set(folder ${CMAKE_CURRENT_BINARY_DIR}/fixtures)
add_custom_target(plugin_fixtures)
function(fixture name)
  set(target fixture_${name})
  add_library(${target} MODULE fixture.c)
  if("${ARGN}" MATCHES "THROW_IN_INIT|THREAD_LOCAL_OBJECT|UNIQUE_SYMBOL")
    target_sources(${target} PRIVATE in_cpp.cpp)
  endif()
  add_dependencies(plugin_fixtures ${target})
  set_target_properties(${target} PROPERTIES
    PREFIX "" SUFFIX ".so" OUTPUT_NAME ${name} LIBRARY_OUTPUT_DIRECTORY ${folder})
  target_compile_definitions(${target} PRIVATE FIXTURE_ID="test.${name}" ${ARGN})
  target_compile_options(${target} PRIVATE -fno-sanitize=all -fexceptions -Wno-unused
    $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
  target_link_options(${target} PRIVATE -fno-sanitize=all
    -Wl,--version-script=${version_script})
  target_link_libraries(${target} PRIVATE switchyard::sdk)
endfunction()

set(version_script ${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.version)
foreach(good one two)
  fixture(${good})
endforeach()

# What its file says.
fixture(old_abi FIXTURE_ABI="0.0")
set(version_script ${folder}/leaky.version)
file(WRITE ${version_script} "{ global: switchyard_plugin_v*; left_over; _ZN6Shared*; local: *; };\n")
fixture(other_symbol OTHER_SYMBOL)
fixture(exports_more EXPORTS_MORE)
fixture(unique_symbol UNIQUE_SYMBOL)
set(version_script ${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.version)
target_compile_options(fixture_unique_symbol PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fgnu-unique>)
fixture(nodelete)
target_link_options(fixture_nodelete PRIVATE -Wl,-z,nodelete)
fixture(static_tls STATIC_TLS)
find_package(Protobuf 3.21 REQUIRED)
fixture(full_protobuf)
file(CONFIGURE OUTPUT full_runtime.proto CONTENT "syntax = 'proto3'; message Nothing {}\n") # no schema in the tree may be so
protobuf_generate(TARGET fixture_full_protobuf PROTOS ${CMAKE_CURRENT_BINARY_DIR}/full_runtime.proto
  IMPORT_DIRS ${CMAKE_CURRENT_BINARY_DIR} APPEND_PATH)
target_link_libraries(fixture_full_protobuf PRIVATE protobuf::libprotobuf)
fixture(private_library)
fixture(missing_library MISSING_LIBRARY)
fixture(brings_platform MISSING_LIBRARY)
fixture(no_note NO_NOTE)
fixture(two_notes TWO_NOTES)
fixture(unended_note NO_NOTE UNENDED_NOTE)
fixture(empty_note NO_NOTE EMPTY_NOTE)
fixture(manifest_not_json "MANIFEST=\"{\\\"abi\\\": \"")
fixture(manifest_without_version "MANIFEST=\"{\\\"abi\\\":\\\"0.5\\\",\\\"id\\\":\\\"a\\\"}\"")

# What its trial finds.
fixture(missing_symbol MISSING_SYMBOL)
foreach(where constructor check)
  string(TOUPPER ${where} macro)
  foreach(what crash hang exit)
    string(TOUPPER ${what} does)
    fixture(${what}_in_${where} ${does}_IN_${macro})
  endforeach()
endforeach()
fixture(abort_in_check ABORT_IN_CHECK)
fixture(latin_1_in_check LATIN_1_IN_CHECK)
fixture(no_check NO_CHECK)
foreach(wrong wrong_magic short_struct descriptor_abi flags null_id other_version other_manifest no_serve no_health)
  string(TOUPPER ${wrong} macro)
  fixture(${wrong} ${macro} "NAME=\"${wrong}\"")
endforeach()
fixture(no_serve_descriptor DESCRIPTOR_MODE)

# What it does in this process.
foreach(what fail silent throw hang)
  string(TOUPPER ${what} does)
  fixture(${what}_in_init ${does}_IN_INIT)
endforeach()
fixture(no_instance NO_INSTANCE)
fixture(fail_in_start FAIL_IN_START)
fixture(fail_in_activate FAIL_IN_ACTIVATE)
fixture(fail_with_thread FAIL_IN_ACTIVATE LEAVE_THREAD)
fixture(no_table NO_TABLE PROVIDES="test.clock/1")
foreach(what fail_in_drain hang_in_drain drain_in_abort fail_in_stop hang_in_stop hang_in_health leave_thread
    thread_local_object)
  string(TOUPPER ${what} does)
  fixture(${what} ${does})
endforeach()

fixture(hang_in_thread_local THREAD_LOCAL_OBJECT HANG_IN_THREAD_LOCAL)

# Between plugins.
fixture(tag_64 TAG="64")
fixture(tag_64_too TAG="64")
fixture(tag_22 TAG="22")
fixture(alpn ALPN="test/alpn")
fixture(alpn_too ALPN="test/alpn")
fixture(name NAME="test.name")
fixture(name_too NAME="test.name")
fixture(clock PROVIDES="test.clock/1")
fixture(clock_too PROVIDES="test.clock/1")
fixture(clock_same_instance SAME_INSTANCE PROVIDES="test.clock/1")
fixture(clock_no_registrar PROVIDES="test.clock/1" PROVIDES_MORE="")
fixture(clock_newer PROVIDES="test.clock/1" "PROVIDES_MORE=\",\\\"minor\\\":3,\\\"registrar\\\":true\"")
fixture(alarm REQUIRES="test.clock/1")
fixture(alarm_optional REQUIRES="test.clock/1" "REQUIRES_MORE=\",\\\"optional\\\":true\"")
foreach(on_swap restart drain_first pin)
  fixture(alarm_${on_swap} WELL REQUIRES="test.clock/1" "REQUIRES_MORE=\",\\\"on_swap\\\":\\\"${on_swap}\\\"\"")
endforeach()
set(restart "REQUIRES_MORE=\",\\\"on_swap\\\":\\\"restart\\\"\"")
fixture(alarm_tiring WELL_FOR=3 REQUIRES="test.clock/1" ${restart}) # as often as it is asked before a flip
fixture(bell WELL PROVIDES="test.bell/1" REQUIRES="test.clock/1" ${restart})
fixture(ear_pin WELL REQUIRES="test.bell/1" "REQUIRES_MORE=\",\\\"on_swap\\\":\\\"pin\\\"\"")
fixture(alarm_optional_restart WELL_ALONE REQUIRES="test.clock/1" "REQUIRES_MORE=\",\\\"optional\\\":true,\\\"on_swap\\\":\\\"restart\\\"\"")
fixture(alarm_well WELL REQUIRES="test.clock/1")
fixture(alarm_drains_in_abort WELL DRAIN_IN_ABORT REQUIRES="test.clock/1")
fixture(alarm_newer REQUIRES="test.clock/1" "REQUIRES_MORE=\",\\\"min_minor\\\":3\"")
fixture(alarm_newer_optional WELL REQUIRES="test.clock/1" "REQUIRES_MORE=\",\\\"min_minor\\\":3,\\\"optional\\\":true\"")
fixture(hen PROVIDES="test.hen/1" REQUIRES="test.egg/1")
fixture(egg PROVIDES="test.egg/1" REQUIRES="test.hen/1")

# One that nothing else in the tests loads: it is there because of the plugin, or has stayed behind it.
fixture(needs_platform)
target_link_options(fixture_needs_platform PRIVATE -Wl,--no-as-needed)
target_link_libraries(fixture_needs_platform PRIVATE resolv)

# A platform library that no package brings, and a library of its own.
file(WRITE ${folder}/library.c "int function_of_a_library_that_is_not_installed(void) { return 0; }\n")
add_library(fixture_uninstalled SHARED ${folder}/library.c)
set_target_properties(fixture_uninstalled PROPERTIES OUTPUT_NAME grpc_of_another_time
  LIBRARY_OUTPUT_DIRECTORY ${folder}/elsewhere C_VISIBILITY_PRESET default)
target_link_options(fixture_uninstalled PRIVATE -fno-sanitize=all)
target_compile_options(fixture_uninstalled PRIVATE -fno-sanitize=all)
target_link_libraries(fixture_missing_library PRIVATE fixture_uninstalled)
set_target_properties(fixture_missing_library PROPERTIES SKIP_BUILD_RPATH ON)
target_link_libraries(fixture_brings_platform PRIVATE fixture_uninstalled)
add_library(fixture_own SHARED ${folder}/library.c)
set_target_properties(fixture_own PROPERTIES OUTPUT_NAME of_its_own
  LIBRARY_OUTPUT_DIRECTORY ${folder}/elsewhere C_VISIBILITY_PRESET default)
target_link_options(fixture_own PRIVATE -fno-sanitize=all)
target_compile_options(fixture_own PRIVATE -fno-sanitize=all)
target_link_options(fixture_private_library PRIVATE -Wl,--no-as-needed)
target_link_libraries(fixture_private_library PRIVATE fixture_own)

switchyard_test(broken_plugins_test
  SOURCES broken_plugins_test.cpp probe_main.cpp
  USES switchyard::host_plugin)
add_dependencies(broken_plugins_test plugin_fixtures)
target_compile_definitions(broken_plugins_test PRIVATE
  SWITCHYARD_MACHINE="$<IF:$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>,x86-64,AArch64>")
