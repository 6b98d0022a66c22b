#include <switchyard/signal.hpp>

#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/grpc/names.hpp>
#include <plugins/catalog/grpc/services.hpp>
#include <proto/consul/codec.hpp>

#include <consul/dns.pb.h>

#include <algorithm>
#include <atomic>
#include <consul_dns.descriptors.h>
#include <memory>
#include <optional>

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

constexpr const char* kNotDecoded = "failure decoding dns request: ";

// Ours alone. Only a call of net/rpc can wait for the next version of the plugin.
constexpr std::string_view kResolve = "Switchyard.Resolve";
constexpr std::size_t kResolveMax = kRequestMax + 32; // it waits as well, with msgpack around it

// Queries that wait so: strangers are to leave the places of held calls to agents.
constexpr std::size_t kWaitingMax = 512;
using Waiting = std::atomic<std::size_t>;

/// The body of kResolve, whose reply is a string with the message of DNS.
struct ResolveRequest {
  std::string message;
  bool tcp = false;

  static consul::Structure structure() {
    using S = ResolveRequest;
    static constexpr auto kFields = consul::fields(
        std::array{consul::field<S, &S::message>("Message"), consul::field<S, &S::tcp>("TCP")});
    return kFields;
  }
};

dns::Reply server_failure() {
  dns::Reply reply;
  reply.code = dns::Code::ServerFailure;
  return reply;
}

std::string message_of(const dns::Query& query, dns::Reply reply, bool tcp) {
  if (tcp) return encode_reply(query, reply, kTcpBytesMax);
  const auto bytes_max = std::max<std::size_t>(query.bytes_max.value_or(0), kUdpBytesMax);
  if (bytes_max == kUdpBytesMax && reply.answers.size() > kUdpAnswersMax) {
    reply.answers.resize(kUdpAnswersMax);
    reply.additional.resize(std::min(reply.additional.size(), kUdpAnswersMax));
  }
  return encode_reply(query, reply, bytes_max);
}

/// Nothing when this version has the state no more.
std::optional<std::string> answer(Server& server, const dns::Query& query, bool tcp) {
  auto reply = server_failure();
  // One that knows nothing of its cluster yet is not to say, with authority, that there is no such
  // name.
  const auto knows = server.leadership().ever() && !server.is_blank();
  const auto read = server.read([&](const Reader& state) {
    if (knows) reply = look_up_name(state, server.config(), query);
  });
  if (!read) return std::nullopt;
  return message_of(query, std::move(reply), tcp);
}

void resolve(Server& server, const CallPointer& call, const ResolveRequest& request) {
  if (call->body().size() > kResolveMax)
    return call->fail("the request is longer than a query of DNS can be");
  auto query = dns::decode_query(std::as_bytes(std::span{request.message}));
  if (!query) return call->fail(kNotDecoded + query.error().message());
  server.name_worker().post([&server, call, query = *std::move(query), tcp = request.tcp] {
    const auto message = answer(server, query, tcp);
    if (!message) return server.held_calls().take(call);
    reply_string(*call, *message);
  });
}

/// The answer of whichever version has the state after a swap; nothing when none gives one.
Task<std::optional<std::string>>
ask_successor(Server& server, Waiting& waiting, ResolveRequest request) {
  std::vector<std::byte> body;
  consul::encode(request, body);
  std::optional<std::string> message;
  Signal answered;
  const auto done = [&](const NetrpcOutcome& told) {
    if (told.status == SY_OK && told.error.empty()) message = msgpack::Reader{told.reply}.string();
    answered.give();
  };
  const bool waits = ++waiting <= kWaitingMax && server.held_calls().invoke(kResolve, body, done);
  if (waits) co_await answered;
  --waiting;
  co_return message;
}

Task<GrpcResult<QueryResponse>>
ask(Server& server, Waiting& waiting, const GrpcCall& call, QueryRequest request) {
  if (request.protocol() != PROTOCOL_TCP && request.protocol() != PROTOCOL_UDP)
    co_return GrpcStatus{SY_GRPC_INVALID_ARGUMENT, "the protocol must be TCP or UDP", {}};
  const auto query = dns::decode_query(std::as_bytes(std::span{request.msg()}));
  if (!query) co_return GrpcStatus{SY_GRPC_INTERNAL, kNotDecoded + query.error().message(), {}};
  co_await server.name_worker().turn();
  if (call.cancelled()) co_return GrpcStatus{SY_GRPC_UNAVAILABLE, "the call was cancelled", {}};
  const bool tcp = request.protocol() == PROTOCOL_TCP;
  auto message = answer(server, *query, tcp);
  if (!message) {
    ResolveRequest again{request.msg(), tcp};
    message = co_await ask_successor(server, waiting, std::move(again));
  }
  QueryResponse response;
  response.set_msg(message ? *std::move(message) : message_of(*query, server_failure(), tcp));
  co_return response;
}

} // namespace

GrpcService name_service(Server& server, Endpoints& endpoints) {
  endpoints.anywhere<ResolveRequest>(kResolve, resolve);
  const auto waiting = std::make_shared<Waiting>(0);
  GrpcMethods methods{kRequestMax};
  methods.unary<QueryRequest, QueryResponse>(
      "Query", [&server, waiting](GrpcCall& call, QueryRequest request) {
        return ask(server, *waiting, call, std::move(request));
      });
  return {
      server.host(),
      "hashicorp.consul.dns.DNSService",
      SY_GRPC_ON_EXTERNAL,
      std::move(methods),
      std::as_bytes(std::span{consul_dns_descriptors})};
}

} // namespace switchyard::catalog
