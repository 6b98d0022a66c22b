find_package(ZLIB REQUIRED)
find_package(OpenSSL 3.0 REQUIRED COMPONENTS Crypto)

switchyard_protocol(snapshot
  SOURCES archive_reader.cpp archive_writer.cpp gzip.cpp meta.cpp state.cpp sums.cpp tar.cpp
  USES switchyard::proto_gojson switchyard::proto_msgpack switchyard::proto_raftwire ZLIB::ZLIB OpenSSL::Crypto)
switchyard_alone(archive_writer.cpp)
