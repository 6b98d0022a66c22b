# What the plugin does; its entry is apart from it so that tests can link the rest.
add_library(plugin_peering STATIC
  addresses.cpp config.cpp describe.cpp exported.cpp exporter.cpp identity.cpp imported.cpp importer.cpp management.cpp peer_stream.cpp records.cpp
  server.cpp session.cpp upkeep.cpp)
add_library(switchyard::plugin_peering ALIAS plugin_peering)
target_include_directories(plugin_peering PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_options(plugin_peering PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
target_link_libraries(plugin_peering
  PUBLIC switchyard::sdk switchyard::proto_consul switchyard::proto_consul_message switchyard::proto_peerstream switchyard::proto_x509
  PRIVATE switchyard::proto_settings switchyard_warnings)
set(schemas ${PROJECT_SOURCE_DIR}/proto/private)
foreach(schema peering peerstream)
  switchyard_descriptor_set(plugin_peering ${schemas}/consul/${schema}.proto NAME consul_${schema} IMPORTS ${schemas})
endforeach()

switchyard_add_plugin(peering
  MANIFEST manifest.json
  SOURCES commands.cpp instance.cpp plugin.cpp
  LINK switchyard::plugin_peering switchyard_warnings)
