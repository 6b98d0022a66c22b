find_package(PkgConfig REQUIRED)
find_package(ZLIB REQUIRED)

# Not by pkg_check_modules(): its twenty questions take most of a minute, for each walks all of Abseil's files. And what
# gRPC's headers use inline of Abseil's mutex is missing in grpc++.pc.
execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --atleast-version=1.51 grpc++ RESULT_VARIABLE missing)
if(missing)
  message(FATAL_ERROR "gRPC C++ 1.51 or later is needed: packaging/install-dependencies build")
endif()
add_library(grpcpp INTERFACE)
find_path(GRPCPP_INCLUDE_DIR grpcpp/grpcpp.h REQUIRED)
target_include_directories(grpcpp SYSTEM INTERFACE ${GRPCPP_INCLUDE_DIR})
foreach(library grpc++ grpc gpr absl_base absl_synchronization)
  find_library(${library}_LIBRARY ${library} REQUIRED)
  target_link_libraries(grpcpp INTERFACE ${${library}_LIBRARY})
endforeach()

# What is registered, and the services that tell of it: nothing of gRPC.
set(schemas ${PROJECT_SOURCE_DIR}/proto/public)
add_library(plugin_grpc_services STATIC
  descriptor_set.cpp health.cpp reflection.cpp service_table.cpp standard_services.cpp status_service.cpp)
add_library(switchyard::plugin_grpc_services ALIAS plugin_grpc_services)
target_include_directories(plugin_grpc_services PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_options(plugin_grpc_services PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
target_link_libraries(plugin_grpc_services
  PUBLIC switchyard::sdk Boost::headers
  PRIVATE switchyard::proto_descriptor switchyard::proto_health switchyard::proto_reflection switchyard::proto_status
    switchyard_warnings)
foreach(schema grpc/health/v1/health grpc/reflection/v1/reflection grpc/reflection/v1alpha/reflection
    switchyard/status/v1/status)
  string(MAKE_C_IDENTIFIER ${schema} name)
  switchyard_descriptor_set(plugin_grpc_services ${schemas}/${schema}.proto NAME ${name} IMPORTS ${schemas})
endforeach()
switchyard_alone(status_service.cpp)

# What the plugin does; its entry is apart from it so that tests can link the rest.
add_library(plugin_grpc STATIC
  call.cpp client.cpp client_call.cpp client_channel.cpp completion_queue.cpp config.cpp connection.cpp descriptors.cpp
  held_messages.cpp inflate.cpp live_calls.cpp loop.cpp metadata.cpp peers.cpp refusal.cpp server.cpp)
add_library(switchyard::plugin_grpc ALIAS plugin_grpc)
target_include_directories(plugin_grpc PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_options(plugin_grpc PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
target_link_libraries(plugin_grpc
  PUBLIC switchyard::plugin_grpc_services switchyard::proto_http2 grpcpp
  PRIVATE switchyard::proto_cgroup switchyard::proto_settings ZLIB::ZLIB switchyard_warnings)
target_link_options(plugin_grpc INTERFACE -Wl,--as-needed)

switchyard_add_plugin(grpc
  MANIFEST manifest.json
  SOURCES instance.cpp plugin.cpp
  LINK switchyard::plugin_grpc switchyard_warnings)
