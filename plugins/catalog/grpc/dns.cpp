#include <plugins/catalog/grpc/names.hpp>
#include <plugins/catalog/grpc/services.hpp>

#include <consul/dns.pb.h>

#include <algorithm>
#include <consul_dns.descriptors.h>

namespace switchyard::catalog {
namespace {

using namespace hashicorp::consul::dns;

// Sources: RFC 1035 §2.3.4 and §4.2.2; how many answers Consul 1.8.7 gives to clients that say no
// size.
constexpr std::size_t kUdpBytesMax = 512;
constexpr std::size_t kTcpBytesMax = 65'535;
constexpr std::size_t kUdpAnswersMax = 3;

// A request waits for the one thread: the longest query, and protobuf around it.
constexpr std::size_t kRequestMax = kTcpBytesMax + 16;

std::string answer(Server& server, const dns::Query& query, Protocol protocol) {
  dns::Reply reply;
  reply.code = dns::Code::ServerFailure;
  // One that knows nothing of its cluster yet is not to say, with authority, that there is no such
  // name.
  if (const auto machine = server.machine();
      machine && server.leadership().ever() && !server.is_blank()) {
    reply = look_up_name(*machine->snapshot(), server.config(), query);
  }
  if (protocol == PROTOCOL_TCP) return encode_reply(query, reply, kTcpBytesMax);
  const auto bytes_max = std::max<std::size_t>(query.bytes_max.value_or(0), kUdpBytesMax);
  if (bytes_max == kUdpBytesMax && reply.answers.size() > kUdpAnswersMax) {
    reply.answers.resize(kUdpAnswersMax);
    reply.additional.resize(std::min(reply.additional.size(), kUdpAnswersMax));
  }
  return encode_reply(query, reply, bytes_max);
}

Task<GrpcResult<QueryResponse>> ask(Server& server, const GrpcCall& call, QueryRequest request) {
  if (request.protocol() != PROTOCOL_TCP && request.protocol() != PROTOCOL_UDP)
    co_return GrpcStatus{SY_GRPC_INVALID_ARGUMENT, "the protocol must be TCP or UDP", {}};
  const auto query = dns::decode_query(std::as_bytes(std::span{request.msg()}));
  if (!query) {
    const auto why = "failure decoding dns request: " + query.error().message();
    co_return GrpcStatus{SY_GRPC_INTERNAL, why, {}};
  }
  co_await server.name_worker().turn();
  if (call.cancelled()) co_return GrpcStatus{SY_GRPC_UNAVAILABLE, "the call was cancelled", {}};
  QueryResponse response;
  response.set_msg(answer(server, *query, request.protocol()));
  co_return response;
}

} // namespace

GrpcService name_service(Server& server) {
  GrpcMethods methods{kRequestMax};
  methods.unary<QueryRequest, QueryResponse>(
      "Query", [&server](GrpcCall& call, QueryRequest request) {
        return ask(server, call, std::move(request));
      });
  return {
      server.host(),
      "hashicorp.consul.dns.DNSService",
      SY_GRPC_ON_EXTERNAL,
      std::move(methods),
      std::as_bytes(std::span{consul_dns_descriptors})};
}

} // namespace switchyard::catalog
