# grpc_echo.so: what the gRPC tests and benchmarks call.
find_package(PkgConfig REQUIRED)
pkg_check_modules(PROTOBUF_LITE REQUIRED IMPORTED_TARGET protobuf-lite)
find_program(PROTOC protoc REQUIRED)

set(made ${CMAKE_CURRENT_BINARY_DIR}/made)
file(MAKE_DIRECTORY ${made})
add_custom_command(
  OUTPUT ${made}/echo.pb.cc ${made}/echo.pb.h
  COMMAND ${PROTOC} -I ${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${made} echo.proto
  DEPENDS echo.proto VERBATIM)

switchyard_add_plugin(grpc_echo
  SOURCES plugin.cpp ${made}/echo.pb.cc MANIFEST manifest.json LINK PkgConfig::PROTOBUF_LITE)
switchyard_descriptor_set(grpc_echo echo.proto)
target_include_directories(grpc_echo SYSTEM PRIVATE ${made})
switchyard_optimised(grpc_echo)
