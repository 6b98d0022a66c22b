#include <plugins/peering/identity.hpp>
#include <plugins/peering/services.hpp>
#include <plugins/peering/status.hpp>
#include <plugins/peering/uuid.hpp>
#include <proto/peerstream/opening.hpp>

#include <consul/peerstream.pb.h>

#include <consul_peerstream.descriptors.h>
#include <memory>
#include <optional>

namespace switchyard::peering {
namespace {

using hashicorp::consul::internal::peerstream::ExchangeSecretRequest;
using hashicorp::consul::internal::peerstream::ExchangeSecretResponse;
using peerstream::Message;

// Of what anybody may send: a few ids. Decoded, a message may be thirty times as large.
constexpr std::size_t kUnprovenMax = 4096;

/// A stream secret for the one that came with the token, which is good for nothing afterwards.
Task<GrpcResult<ExchangeSecretResponse>>
exchange_secret(Server& server, ExchangeSecretRequest request) {
  co_await server.worker().turn();
  if (!server.ready()) co_return server.refuse(Management::kNotLeading);
  const auto secrets = server.records().secrets(request.peerid());
  const auto known = secrets ? secrets->establishment().secretid() : std::string{};
  if (!peerstream::same_secret(request.establishmentsecret(), known))
    co_return GrpcStatus{SY_GRPC_PERMISSION_DENIED, "invalid peering establishment secret", {}};
  ExchangeSecretResponse response;
  response.set_streamsecret(make_uuid());
  messages::SecretsWriteRequest write;
  write.set_peerid(request.peerid());
  write.mutable_exchange_secret()->set_establishment_secret(request.establishmentsecret());
  write.mutable_exchange_secret()->set_pending_stream_secret(response.streamsecret());
  const auto outcome = co_await server.propose(CommandType::PeeringSecretsWrite, write);
  if (raft_not_now(outcome.status)) co_return server.refuse(outcome.error);
  if (!outcome) co_return GrpcStatus{SY_GRPC_INTERNAL, outcome.error, {}};
  co_return response;
}

/// The secret that was pending is the one from now on, and whoever presented it is known.
Task<Outcome> promote(Server& server, messages::Peering peering, Message::Open open) {
  messages::PeeringWriteRequest request;
  auto& secrets = *request.mutable_secretsrequest();
  secrets.set_peerid(peering.id());
  secrets.mutable_promote_pending()->set_active_stream_secret(open.streamsecretid());
  *request.mutable_peering() = std::move(peering);
  *request.mutable_peering()->mutable_remote() = open.remote();
  return server.propose(CommandType::PeeringWrite, request);
}

messages::Peering deleted_peering() {
  messages::Peering peering;
  peering.set_state(messages::DELETING);
  peering.mutable_deletedat()->set_seconds(1);
  return peering;
}

/// What a client says first.
struct Opening {
  Signal over;
  std::optional<Message> message;
};

Task<> hear(Server& server, GrpcCall& call, std::shared_ptr<Opening> opening) {
  std::optional<Message> message;
  if (auto bytes = co_await call.receive<std::string>()) {
    if (bytes->size() > kUnprovenMax) bytes->clear(); // and so it is no Open
    if (!message.emplace().ParseFromString(*bytes)) message.reset();
  }
  co_await server.worker().turn();
  opening->message = std::move(message);
  opening->over.give();
}

/// Nothing when it has not come in time.
Task<std::optional<Message>> first_message(Server& server, GrpcCall& call) {
  const auto opening = std::make_shared<Opening>();
  server.background().start(hear(server, call, opening));
  const auto due = Workers::Clock::now() + peerstream::Exchange::kHeartbeatInterval;
  const auto alarm = server.worker().at(due, [opening] { opening->over.give(); });
  co_await opening->over;
  server.worker().cancel(alarm);
  co_return std::move(opening->message);
}

Task<GrpcStatus>
stream_resources(Server& server, Sessions& sessions, Upkeep& upkeep, GrpcCall& call) {
  co_await server.worker().turn();
  const auto refused = [&] {
    return server.refuse("cannot establish a peering stream on a follower node");
  };
  if (!server.leads()) co_return refused();
  const auto first = co_await first_message(server, call);
  if (!server.ready()) co_return refused();
  if (server.leaves() || (!first && call.cancelled())) co_return status_of(peerstream::leaving());
  if (!first) co_return GrpcStatus{SY_GRPC_CANCELLED, "nothing was said", {}};
  if (const auto wrong = peerstream::check_open(*first); wrong.code() != peerstream::kOk)
    co_return status_of(wrong);
  const auto& open = first->open();
  const auto& id = open.peerid();
  auto peering = server.records().peering(id);
  // It may have left its stream, for a swap, before it had read of the deletion.
  if (!peering && upkeep.has_deleted(id)) peering = deleted_peering();
  const auto secrets = server.records().secrets(id);
  const auto opening = peerstream::judge(
      open,
      peering ? &*peering : nullptr,
      secrets ? &*secrets : nullptr,
      peering && sessions.find(peering->id()) != nullptr);
  if (opening.say_terminated) {
    Message terminated;
    terminated.mutable_terminated();
    static_cast<void>(co_await call.send(terminated)); // whoever does not get it asks again
  }
  if (opening.refusal.code() != peerstream::kOk) co_return status_of(opening.refusal);
  if (server.config().tls && !authority_of(server))
    co_return GrpcStatus{SY_GRPC_UNAVAILABLE, kNoAuthority, {}};

  if (upkeep.cleans(peering->id()))
    co_return GrpcStatus{
        SY_GRPC_UNAVAILABLE, "what came before the peering ended is removed first; dial again", {}};

  const auto session = std::make_shared<Session>(server, *peering);
  sessions.enter(peering->id(), session); // first: there is one at a time
  if (opening.promote_pending) {
    if (const auto outcome = co_await promote(server, *peering, open); !outcome) {
      sessions.leave(peering->id(), *session, outcome.error);
      if (raft_not_now(outcome.status)) co_return server.refuse(outcome.error);
      co_return GrpcStatus{SY_GRPC_INTERNAL, outcome.error, {}};
    }
  }
  const auto end = co_await session->talk(call);
  const bool written = co_await upkeep.ended(peering->id(), *session, end);
  upkeep.look_soon();
  // A client that hears of a cancelled call has not cancelled it: grpc drains.
  const bool drained = call.cancelled() && end.status.code() == peerstream::kUnknown;
  co_return status_of(drained || !written ? peerstream::leaving() : end.status);
}

} // namespace

GrpcService peer_stream(Server& server, Sessions& sessions, Upkeep& upkeep) {
  GrpcMethods methods{kUnprovenMax};
  methods.unary<ExchangeSecretRequest, ExchangeSecretResponse>(
      "ExchangeSecret", [&server](GrpcCall&, ExchangeSecretRequest request) {
        return exchange_secret(server, std::move(request));
      });
  methods.bidirectional("StreamResources", [&server, &sessions, &upkeep](GrpcCall& call) {
    return stream_resources(server, sessions, upkeep, call);
  });
  return {
      server.host(),
      "hashicorp.consul.internal.peerstream.PeerStreamService",
      SY_GRPC_ON_INTERNAL | SY_GRPC_ON_EXTERNAL,
      std::move(methods),
      std::as_bytes(std::span{consul_peerstream_descriptors})};
}

} // namespace switchyard::peering
