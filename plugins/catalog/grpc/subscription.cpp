#include <plugins/catalog/grpc/health_view.hpp>
#include <plugins/catalog/grpc/services.hpp>
#include <plugins/catalog/query/herds.hpp>

#include <consul/subscribe.pb.h>

#include <consul_subscribe.descriptors.h>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace switchyard::catalog {
namespace {

using subscribe::SubscribeRequest;
using Subscribers = Herds<std::optional<Health>>; ///< none: the state was not open

// Source: Consul's agents look for this one.
constexpr const char* kReplaced =
    "subscription closed by server, client must reset state and resubscribe";

constexpr const char* kBlank = "this server has nothing of the catalog yet: ask another";
constexpr std::chrono::milliseconds kBlankInterval{50};

/// The older form is that of Consul 1.9 to 1.12.
const std::string& key_of(const SubscribeRequest& request) {
  return request.has_namedsubject() ? request.namedsubject().key() : request.key();
}

const std::string& peer_of(const SubscribeRequest& request) {
  return request.has_namedsubject() ? request.namedsubject().peername() : request.peername();
}

/// Why a subscription cannot be had here.
std::optional<GrpcStatus> refusal(const Server& server, const SubscribeRequest& request) {
  if (!request.datacenter().empty() && request.datacenter() != server.config().datacenter)
    return GrpcStatus{SY_GRPC_UNKNOWN, std::string{kNoPath}, {}};
  if (request.topic() != subscribe::ServiceHealth &&
      request.topic() != subscribe::ServiceHealthConnect)
    return GrpcStatus{
        SY_GRPC_UNKNOWN, "unknown topic " + std::to_string(static_cast<int>(request.topic())), {}};
  if (request.wildcardsubject())
    return GrpcStatus{SY_GRPC_INVALID_ARGUMENT, "the health of one service at a time", {}};
  if (key_of(request).empty())
    return GrpcStatus{
        SY_GRPC_INVALID_ARGUMENT, "either WildcardSubject or NamedSubject.Key is required", {}};
  return std::nullopt;
}

/// What the subscriber has to be told now, and whether `signal` is given when there is more: there
/// may be already. Encoded, they are a tenth as large, and a subscriber may be slow.
std::pair<std::deque<std::string>, bool> look(
    Server& server,
    std::shared_ptr<Subscribers::Herd> herd,
    HealthView& view,
    const std::shared_ptr<Signal>& signal,
    Lookout& lookout) {
  const auto read = [&] {
    server.metrics().herd_reads.add(1);
    std::optional<Health> health;
    if (!server.read([&](const WhileOpen& state) { health = view.read(state); })) health.reset();
    return health;
  };
  const auto result = herd->result(read, [](const auto& health) { return health.has_value(); });
  if (!*result) return {};
  const auto& health = **result;
  std::deque<std::string> events;
  for (const auto& event : view.advance(health))
    events.push_back(event.SerializeAsString());
  const auto waits =
      lookout.wait(server.watches(), health.interest, health.read_at, [signal] { signal->give(); });
  return {std::move(events), waits};
}

/// Follows the state as the subscriber reads: what changes while an event is on its way is in the
/// next one.
Task<GrpcStatus> subscribe_to(
    Server& server,
    Streams& streams,
    std::shared_ptr<Subscribers> subscribers,
    GrpcCall& call,
    SubscribeRequest request) {
  if (auto refused = refusal(server, request)) co_return *std::move(refused);
  const Streams::Stream stream{streams, call};
  const auto until = Workers::Clock::now() + server.config().rpc_hold_timeout;
  while (server.is_blank() && !stream.over()) {
    const auto now = Workers::Clock::now();
    if (now >= until) co_return GrpcStatus{SY_GRPC_UNAVAILABLE, kBlank, {}};
    server.workers().at(now + kBlankInterval, [signal = stream.signal()] { signal->give(); });
    co_await *stream.signal();
  }
  const auto replacements = server.watches().replacements();
  const bool connect = request.topic() == subscribe::ServiceHealthConnect;
  HealthView view{key_of(request), peer_of(request), connect, request.index()};
  Lookout lookout;
  for (;;) {
    auto herd = subscribers->join(view.question());
    co_await server.watch_workers().turn();
    subscribers->close(*herd);
    if (stream.over()) co_return stream.status();
    if (server.watches().replacements() != replacements)
      co_return GrpcStatus{SY_GRPC_ABORTED, kReplaced, {}};
    auto [events, waits] = look(server, std::move(herd), view, stream.signal(), lookout);
    for (; !events.empty(); events.pop_front()) {
      if (stream.over()) co_return stream.status();
      if (co_await call.send(events.front())) co_return stream.status();
    }
    if (waits) co_await *stream.signal();
  }
}

} // namespace

GrpcService subscription(Server& server, Streams& streams) {
  GrpcMethods methods{Streams::kRequestMax};
  const auto subscribers = std::make_shared<Subscribers>();
  methods.server_streaming<SubscribeRequest>(
      "Subscribe", [&server, &streams, subscribers](GrpcCall& call, SubscribeRequest request) {
        return subscribe_to(server, streams, subscribers, call, std::move(request));
      });
  return {
      server.host(),
      "subscribe.StateChangeSubscription",
      SY_GRPC_ON_INTERNAL,
      std::move(methods),
      std::as_bytes(std::span{consul_subscribe_descriptors}),
      [&streams](const sy_grpc_call* call) { streams.cancel(call); }};
}

} // namespace switchyard::catalog
