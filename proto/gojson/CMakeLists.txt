find_package(OpenSSL 3.0 REQUIRED COMPONENTS Crypto)

switchyard_protocol(gojson SOURCES base64.cpp members.cpp USES switchyard::proto_json OpenSSL::Crypto)
