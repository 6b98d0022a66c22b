find_package(OpenSSL REQUIRED)
find_package(RocksDB REQUIRED)

# What commands make of the state: it knows nothing of calls, threads or other servers.
add_library(plugin_catalog_state STATIC
  machine/apply.cpp machine/image.cpp machine/parts.cpp machine/peering_commands.cpp
  state/autopilot.cpp state/checks.cpp state/config_entries.cpp state/connect_ca.cpp state/coordinates.cpp
  state/discovery_chains.cpp
  state/federation_states.cpp state/imported.cpp state/indexes.cpp state/intentions.cpp state/kvs.cpp state/metadata.cpp state/nodes.cpp state/peering_secrets.cpp
  state/peerings.cpp state/prepared_queries.cpp state/registration.cpp state/services.cpp state/sessions.cpp
  state/trust_bundles.cpp state/txn.cpp state/uuid.cpp
  store/store.cpp)
add_library(switchyard::plugin_catalog_state ALIAS plugin_catalog_state)
target_include_directories(plugin_catalog_state PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_options(plugin_catalog_state PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
target_link_libraries(plugin_catalog_state
  PUBLIC switchyard::sdk switchyard::proto_bexpr switchyard::proto_consul switchyard::proto_peering switchyard::proto_snapshot
    RocksDB::rocksdb-shared
  PRIVATE switchyard_warnings)

# What the plugin does with it; its entry is apart from it so that tests can link the rest.
add_library(plugin_catalog STATIC
  config.cpp server.cpp
  archive/connections.cpp archive/dialogue.cpp archive/line.cpp archive/state_file.cpp
  cluster/held_calls.cpp cluster/peers.cpp cluster/router.cpp cluster/session_timers.cpp
  endpoints/catalog.cpp endpoints/config_entries.cpp endpoints/coordinates.cpp endpoints/disabled.cpp
  endpoints/health.cpp endpoints/gateways.cpp endpoints/instances.cpp endpoints/internal.cpp endpoints/kvs.cpp endpoints/operator.cpp
  endpoints/prepared_queries.cpp endpoints/registration.cpp endpoints/service_rules.cpp endpoints/sessions.cpp endpoints/status.cpp
  endpoints/events.cpp endpoints/federation_states.cpp endpoints/intentions.cpp endpoints/txn.cpp
  grpc/dataplane.cpp grpc/dns.cpp grpc/health_view.cpp grpc/names.cpp
  grpc/server_discovery.cpp grpc/streams.cpp grpc/subscription.cpp
  interface/observers.cpp
  machine/closing_states.cpp machine/current.cpp machine/lock_delays.cpp machine/machine.cpp
  query/queries.cpp query/watches.cpp)
add_library(switchyard::plugin_catalog ALIAS plugin_catalog)
target_compile_options(plugin_catalog PRIVATE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-gnu-unique>)
target_link_libraries(plugin_catalog
  PUBLIC switchyard::plugin_catalog_state switchyard::proto_consul_message switchyard::proto_dns switchyard::proto_netrpc
    switchyard::proto_settings switchyard::proto_sniff switchyard::proto_subscribe
  PRIVATE OpenSSL::Crypto switchyard::proto_dataplane switchyard::proto_dns_service switchyard::proto_serverdiscovery switchyard_warnings)
set(schemas ${PROJECT_SOURCE_DIR}/proto/public)
foreach(schema dataplane dns serverdiscovery)
  switchyard_descriptor_set(plugin_catalog ${schemas}/consul/${schema}.proto NAME consul_${schema} IMPORTS ${schemas})
endforeach()
set(schemas ${PROJECT_SOURCE_DIR}/proto/private)
switchyard_descriptor_set(plugin_catalog ${schemas}/consul/subscribe.proto NAME consul_subscribe IMPORTS ${schemas})

switchyard_add_plugin(catalog
  MANIFEST manifest.json
  SOURCES instance.cpp interface/state.cpp plugin.cpp
  LINK switchyard::plugin_catalog switchyard_warnings)
