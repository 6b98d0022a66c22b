find_package(OpenSSL REQUIRED COMPONENTS Crypto)

# What can be told of a plugin's file without running it. Pure.
add_library(host_plugin_file STATIC elf.cpp manifest.cpp refusal.cpp verify.cpp)
add_library(switchyard::host_plugin_file ALIAS host_plugin_file)
target_include_directories(host_plugin_file PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(host_plugin_file
  PUBLIC switchyard::sdk Boost::headers
  PRIVATE switchyard::host_json switchyard_warnings)

# A plugin's way from its file to the proof that its code has left the process.
add_library(host_plugin STATIC
  child_process.cpp control_api.cpp control_call.cpp control_thread.cpp descriptor.cpp dispatch.cpp generations.cpp handed_over.cpp instance.cpp instance_interfaces.cpp library.cpp order.cpp plugin_code.cpp plugin_set.cpp rehearsal.cpp
  probe.cpp probe_child.cpp source.cpp staging.cpp thread_keys.cpp trust.cpp)
add_library(switchyard::host_plugin ALIAS host_plugin)
target_compile_definitions(host_plugin PRIVATE BOOST_DLL_USE_STD_FS)
target_link_libraries(host_plugin
  PUBLIC switchyard::host_plugin_file switchyard::host_route switchyard::host_services
  PRIVATE switchyard::host_crash switchyard::host_file switchyard::host_json OpenSSL::Crypto ${CMAKE_DL_LIBS} switchyard_warnings)
