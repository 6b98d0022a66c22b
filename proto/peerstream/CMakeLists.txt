find_package(OpenSSL 3.0 REQUIRED COMPONENTS Crypto)

switchyard_protocol(peerstream
  SOURCES exchange.cpp opening.cpp resource.cpp status.cpp token.cpp
  USES switchyard::proto_json switchyard::proto_peering_stream switchyard::proto_settings OpenSSL::Crypto)
