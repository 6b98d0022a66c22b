# Schemas of what only programs of this product speak, or nobody: they are on no wire, or on the internal server alone.
switchyard_schema(descriptor PROTOS switchyard/descriptor/v1/descriptor.proto)
switchyard_schema(consul_common PROTOS consul/common.proto USES proto_well_known)
switchyard_schema(consul_service PROTOS consul/service.proto USES switchyard::proto_consul_common)
switchyard_schema(peering PROTOS consul/peering.proto USES switchyard::proto_consul_common)
switchyard_schema(peering_stream
  PROTOS consul/peerstream.proto consul/status.proto USES switchyard::proto_consul_service switchyard::proto_peering)
switchyard_schema(config_entry PROTOS consul/config_entry.proto USES switchyard::proto_consul_service)
target_compile_options(proto_config_entry PRIVATE $<$<CONFIG:RelWithDebInfo>:-Og>) # the largest of all, and on nobody's way: -O2 takes a minute
switchyard_schema(subscribe PROTOS consul/subscribe.proto USES switchyard::proto_config_entry)
