switchyard_protocol(peerstream
  SOURCES exchange.cpp opening.cpp resource.cpp status.cpp token.cpp
  USES switchyard::proto_gojson switchyard::proto_peering_stream switchyard::proto_settings switchyard::proto_x509)
