switchyard_protocol(consul
  SOURCES catalog.cpp chain_entries.cpp chunking.cpp codec.cpp config_defaults.cpp config_entry.cpp connect_ca.cpp coordinate.cpp discovery_chain.cpp distance.cpp duration.cpp error.cpp exported_services.cpp federation_state.cpp gateway_entries.cpp health.cpp health_check.cpp intention.cpp intention_rules.cpp internal.cpp interpolation.cpp kvs.cpp node.cpp
    prepared_query.cpp query.cpp query_template.cpp server.cpp service.cpp session.cpp snapshot.cpp state_record.cpp structure.cpp txn.cpp
  USES switchyard::proto_bexpr switchyard::proto_msgpack)
switchyard_alone(interpolation.cpp chunking.cpp)

# Apart, for few who read structures speak gRPC.
switchyard_protocol(consul_message SOURCES message.cpp USES switchyard::proto_consul switchyard::proto_consul_service)
