#pragma once

#include <switchyard/grpc/services.hpp>

#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/grpc/streams.hpp>
#include <plugins/catalog/server.hpp>

namespace switchyard::catalog {

// Each registers one service of gRPC, as long as what it returns lives; nobody can call it while no
// plugin serves gRPC. `server` and `streams` outlive that. [control]

[[nodiscard]] GrpcService dataplane(const Server& server);
[[nodiscard]] GrpcService server_discovery(Server& server, Streams& streams);
[[nodiscard]] GrpcService subscription(Server& server, Streams& streams);

/// Adds to `endpoints` the method by which a version without the state asks the one that has it.
[[nodiscard]] GrpcService name_service(Server& server, Endpoints& endpoints);

} // namespace switchyard::catalog
