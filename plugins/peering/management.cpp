#include <plugins/peering/addresses.hpp>
#include <plugins/peering/exported.hpp>
#include <plugins/peering/identity.hpp>
#include <plugins/peering/management.hpp>
#include <plugins/peering/services.hpp>
#include <plugins/peering/status.hpp>
#include <plugins/peering/target.hpp>
#include <plugins/peering/uuid.hpp>
#include <proto/consul/config_entry.hpp>
#include <proto/msgpack/reader.hpp>
#include <proto/peerstream/token.hpp>
#include <proto/settings/address.hpp>

#include <consul/peerstream.pb.h>

#include <algorithm>
#include <chrono>
#include <consul_peering.descriptors.h>

namespace switchyard::peering {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kNameMax = 63;
constexpr std::chrono::seconds kExchangeLimit{3};
constexpr std::chrono::seconds kAttemptLimit{2};
constexpr std::chrono::seconds kKeepLimit{5};
constexpr milliseconds kPause{150};
constexpr std::size_t kAddressesAsked = 8; // whatever that takes: the leader may be the last
constexpr int kWriteAttempts = 16;         // of a config entry that others write too

GrpcStatus invalid(std::string text) {
  return {SY_GRPC_INVALID_ARGUMENT, std::move(text), {}};
}

GrpcStatus failed(const Outcome& outcome) {
  return {SY_GRPC_UNKNOWN, outcome.error, {}}; // as Go has it for an error without a code
}

/// The first write of a method. Throws Failure when that is to be begun again.
Task<Outcome> write_record(Server& server, const messages::PeeringWriteRequest& write) {
  auto outcome = co_await server.propose(CommandType::PeeringWrite, write);
  if (raft_not_now(outcome.status)) throw Failure{outcome.status, outcome.error};
  co_return outcome;
}

/// Letters in lower case, digits and dashes, which neither begin nor end it.
bool is_peer_name(std::string_view name) {
  const auto good = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  };
  return !name.empty() && name.size() <= kNameMax && std::ranges::all_of(name, good) &&
         name.front() != '-' && name.back() != '-';
}

GrpcStatus no_name(const std::string& name) {
  return invalid(
      name + " is not a valid peer name. Peering names must be valid DNS labels in lower case.");
}

/// Each plugin has its own `datacenter`, and a token or a stream would carry a wrong one to the
/// other cluster.
Task<std::optional<GrpcStatus>> other_datacenter(Server& server) {
  const std::vector no_fields{std::byte{0x80}};
  const auto [read, reply] = co_await server.call_bytes("Catalog.ListDatacenters", no_fields);
  msgpack::Reader names{reply};
  if (!read || names.array() == 0) co_return std::nullopt;
  const std::string local{names.string()};
  if (local == server.config().datacenter) co_return std::nullopt;
  co_return GrpcStatus{
      SY_GRPC_FAILED_PRECONDITION,
      "datacenter is " + server.config().datacenter + " in the configuration of peering and " +
          local + " in the catalog's: make them the same",
      {}};
}

/// The body of a call that does `op` with `entry`, and with the index that it was read at.
std::vector<std::byte> request_for(const char* op, const consul::ExportedServices& entry) {
  consul::ConfigEntryRequest request;
  request.kind = "exported-services";
  request.op = op;
  request.entry.bytes.clear();
  consul::encode(entry, request.entry.bytes);
  std::vector<std::byte> body;
  consul::encode_config_entry(request, body);
  return body;
}

/// An entry that says nothing would still keep backups from Consul 1.8.
Task<> drop_empty_exports(Server& server) {
  const auto stays = [&server](const std::string& why) {
    server.host().log(
        SY_LOG_WARN, "exported-services stays, empty; export and unexport a service why=" + why);
  };
  static_cast<void>(co_await server.becomes_ready(Workers::Clock::now() + Server::kLeadBack));
  std::vector<std::byte> stored;
  try {
    stored = server.records().exported_services();
  } catch (const Failure& failure) { // not for run(), which would begin the change again
    co_return stays(failure.what());
  }
  const auto entry = consul::decode<consul::ExportedServices>(stored);
  if (!entry || (entry->services && !entry->services->empty()) ||
      (entry->meta && !entry->meta->empty()))
    co_return;
  auto body = request_for("delete-cas", *entry); // nothing, if somebody has exported since
  const auto [outcome, _] = co_await server.call_bytes("ConfigEntry.Delete", std::move(body));
  if (!outcome) stays(outcome.error);
}

/// The record of that name, or a new one.
messages::Peering record_of(const Server& server, const std::string& name) {
  if (auto known = server.records().peering_named(name)) return *std::move(known);
  messages::Peering peering;
  peering.set_id(make_uuid());
  peering.set_name(name);
  return peering;
}

GrpcStatus is_deleted(const std::string& name) {
  return {
      SY_GRPC_FAILED_PRECONDITION,
      "cannot write to peering that is marked for deletion: " + name +
          " can be used again once it is gone",
      {}};
}

/// With what the token has promised of `address`, where nobody has answered as gRPC does.
GrpcStatus
not_exchanged(const messages::Peering& peering, const std::string& address, GrpcStatus status) {
  status.message = "cannot exchange the secret of the token at " + address + ": " + status.message;
  if (status.code == SY_GRPC_UNAVAILABLE) {
    status.message += "; by the token, a listener with protocol = \"grpc.external\" and tls = ";
    status.message += peering.peercapems().empty() ? "false is there" : "true is there";
  }
  return status;
}

template <class Request, class Reply>
void add(
    GrpcMethods& methods,
    const Management& management,
    std::string name,
    Task<GrpcResult<Reply>> (Management::*method)(Request) const) {
  methods.unary<Request, Reply>(std::move(name), [&management, method](GrpcCall&, Request request) {
    return management.run(method, std::move(request));
  });
}

} // namespace

Task<> warn_of_other_datacenter(Server& server) {
  if (const auto wrong = co_await other_datacenter(server))
    server.host().log(SY_LOG_WARN, "peers may not get through: " + wrong->message);
}

Task<GrpcResult<messages::GenerateTokenResponse>>
Management::generate_token(messages::GenerateTokenRequest request) const {
  if (!is_peer_name(request.peername())) co_return no_name(request.peername());
  if (auto wrong = co_await other_datacenter(server_)) co_return *std::move(wrong);
  auto addresses = co_await addresses_of(server_);
  if (addresses.empty())
    addresses.assign(
        request.serverexternaladdresses().begin(), request.serverexternaladdresses().end());
  if (addresses.empty())
    co_return GrpcStatus{
        SY_GRPC_FAILED_PRECONDITION,
        "nothing says where other clusters reach this one: name it in addresses, in the "
        "configuration of the plugin peering, or for this token alone",
        {}};
  const auto authority = authority_of(server_);
  if (server_.config().tls && !authority)
    co_return GrpcStatus{SY_GRPC_UNAVAILABLE, kNoAuthority, {}};
  if (auto outdated = server_.config().tls ? authority->outdated() : ""; !outdated.empty())
    co_return GrpcStatus{SY_GRPC_UNAVAILABLE, std::move(outdated), {}};
  for (const auto& address : request.serverexternaladdresses())
    if (!settings::can_be_advertised(address))
      co_return invalid(
          address + " is not a valid peering server address: name the host:port to be dialled");
  messages::PeeringWriteRequest write;
  auto& peering = *write.mutable_peering() = record_of(server_, request.peername());
  if (dials(peering))
    co_return GrpcStatus{
        SY_GRPC_FAILED_PRECONDITION,
        "cannot create peering with name: \"" + request.peername() +
            "\"; there is already an established peering",
        {}};
  if (peering.state() == messages::DELETING) co_return is_deleted(request.peername());
  // Whom the other side has left can be asked again.
  if (peering.state() == messages::TERMINATED) {
    peering.set_state(messages::PENDING);
    // Nobody has dialled with this token. A remote that is all empty would leave the last one.
    peering.mutable_remote()->set_partition("default");
    peering.mutable_remote()->clear_datacenter();
  }
  if (!request.meta().empty()) *peering.mutable_meta() = request.meta();
  peerstream::Token token;
  token.secret = make_uuid();
  write.mutable_secretsrequest()->set_peerid(peering.id());
  write.mutable_secretsrequest()->mutable_generate_token()->set_establishment_secret(token.secret);
  const auto outcome = co_await write_record(server_, write);
  if (!outcome) co_return failed(outcome);

  if (server_.config().tls) {
    token.roots = {authority->root.certificate};
    token.server_name = authority->server_name(server_.config().datacenter);
  }
  token.addresses = addresses;
  token.manual_addresses.assign(
      request.serverexternaladdresses().begin(), request.serverexternaladdresses().end());
  token.peer_id = peering.id();
  token.remote.set_partition("default");
  token.remote.set_datacenter(server_.config().datacenter);
  messages::GenerateTokenResponse response;
  response.set_peeringtoken(peerstream::encode_token(token));
  co_return response;
}

Task<GrpcResult<messages::EstablishResponse>>
Management::establish(messages::EstablishRequest request) const {
  if (!is_peer_name(request.peername())) co_return no_name(request.peername());
  const auto token = peerstream::decode_token(request.peeringtoken());
  if (!token) co_return invalid(token.error().text);
  if (auto wrong = co_await other_datacenter(server_)) co_return *std::move(wrong);
  if (server_.records().peering(token->peer_id))
    co_return invalid(
        "cannot create a peering within the same cluster (datacenter " +
        server_.config().datacenter + ")");
  messages::PeeringWriteRequest write;
  auto& peering = *write.mutable_peering() = record_of(server_, request.peername());
  const bool is_new = peering.createindex() == 0;
  if (peering.state() == messages::DELETING) co_return is_deleted(request.peername());
  if (!is_new && !dials(peering))
    co_return GrpcStatus{
        SY_GRPC_FAILED_PRECONDITION,
        "cannot create peering with name: \"" + request.peername() +
            "\"; there is an existing peering expecting to be dialed",
        {}};
  take(*token, request, peering);
  peering.set_state(messages::UNDEFINED); // as it is, until there is a secret
  // One that there is goes on as it was if the token is good for nothing.
  if (is_new) {
    if (const auto outcome = co_await write_record(server_, write); !outcome)
      co_return failed(outcome);
  }

  const auto secret = co_await exchange(peering, *token);
  if (!secret) {
    auto status = secret.status();
    if (is_new)
      status.message += "; " + request.peername() + " stays until it is established or deleted";
    co_return status;
  }
  // The token is spent, so a swap of the catalog or of raft is waited for.
  const auto deadline = Workers::Clock::now() + kKeepLimit;
  for (;;) {
    auto outcome = co_await keep_secret(peering.id(), *token, request, *secret);
    if (outcome && server_.leaves()) {
      // The next version has turns of its own: it may have written the record as it was before.
      const auto passed = co_await server_.barrier();
      if (passed) outcome = co_await keep_secret(peering.id(), *token, request, *secret);
    }
    if (outcome) co_return messages::EstablishResponse{};
    if (outcome.status == SY_NOT_FOUND) co_return GrpcStatus{SY_GRPC_ABORTED, outcome.error, {}};
    if (!outcome.may_pass() || server_.leaves() || Workers::Clock::now() > deadline)
      co_return failed(
          {outcome.status, outcome.error + "; the token is spent: generate a new one"});
    co_await server_.pause(kPause);
  }
}

Task<Outcome> Management::keep_secret(
    std::string id,
    peerstream::Token token,
    messages::EstablishRequest request,
    std::string secret) const {
  const auto turn = co_await server_.rewrite();
  messages::PeeringWriteRequest write;
  try {
    const auto latest = server_.records().peering(id); // its stream may have brought something
    if (!latest)
      co_return Outcome{SY_NOT_FOUND, "the peering was deleted while its secret was exchanged"};
    const auto kept = server_.records().secrets(id); // by an attempt whose answer was lost
    if (kept && kept->stream().activesecretid() == secret && latest->peerid() == token.peer_id)
      co_return Outcome{};
    *write.mutable_peering() = *latest;
  } catch (const Failure& failure) {
    co_return Outcome{failure.status(), failure.what()};
  }
  take(token, request, *write.mutable_peering());
  write.mutable_peering()->set_state(messages::ESTABLISHING);
  write.mutable_secretsrequest()->set_peerid(id);
  write.mutable_secretsrequest()->mutable_establish()->set_active_stream_secret(secret);
  co_return co_await server_.propose(CommandType::PeeringWrite, write);
}

/// Makes of `peering` one with the cluster that `token` is from.
void Management::take(
    const peerstream::Token& token,
    const messages::EstablishRequest& request,
    messages::Peering& peering) const {
  // While that cluster is heard over a stream, what came is newer than the token. One that is only
  // dialled may have moved.
  const auto session = sessions_.find(peering.id());
  const bool heard = session != nullptr && session->status().has_lastreceive();
  if (!heard || peering.peerid() != token.peer_id)
    peering.mutable_peerserveraddresses()->Assign(token.addresses.begin(), token.addresses.end());
  peering.mutable_manualserveraddresses()->Assign(
      token.manual_addresses.begin(), token.manual_addresses.end());
  peering.mutable_peercapems()->Assign(token.roots.begin(), token.roots.end());
  peering.set_peerservername(token.server_name);
  peering.set_peerid(token.peer_id);
  *peering.mutable_remote() = token.remote;
  if (!request.meta().empty()) *peering.mutable_meta() = request.meta();
}

Task<GrpcResult<messages::PeeringReadResponse>>
Management::read(messages::PeeringReadRequest request) const {
  messages::PeeringReadResponse response;
  if (auto peering = server_.records().peering_named(request.name())) {
    sessions_.describe(*peering);
    *response.mutable_peering() = *std::move(peering);
  }
  co_return response;
}

Task<GrpcResult<messages::PeeringListResponse>>
Management::list(messages::PeeringListRequest) const {
  messages::PeeringListResponse response;
  for (auto& peering : server_.records().peerings()) {
    sessions_.describe(peering);
    *response.add_peerings() = std::move(peering);
  }
  co_return response;
}

Task<GrpcResult<messages::PeeringWriteResponse>>
Management::write(messages::PeeringWriteRequest request) const {
  const auto& name = request.peering().name(); // that there is none the catalog says
  if (!name.empty() && !is_peer_name(fold(name))) co_return no_name(name);
  const auto outcome = co_await write_record(server_, request);
  if (!outcome) co_return failed(outcome);
  co_return messages::PeeringWriteResponse{};
}

Task<GrpcResult<messages::PeeringDeleteResponse>>
Management::remove(messages::PeeringDeleteRequest request) const {
  const auto known = server_.records().peering_named(request.name());
  if (!known || known->state() == messages::DELETING) co_return messages::PeeringDeleteResponse{};
  messages::PeeringWriteRequest write;
  auto& peering = *write.mutable_peering() = *known;
  peering.set_state(messages::DELETING);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  peering.mutable_deletedat()->set_seconds(
      std::chrono::duration_cast<std::chrono::seconds>(now).count());
  const auto outcome = co_await write_record(server_, write);
  if (!outcome) co_return failed(outcome);
  co_return messages::PeeringDeleteResponse{};
}

Task<GrpcResult<Exported>> Management::change_exports(ExportChange change) const {
  if (change.services.empty()) co_return invalid("no service is named");
  if (change.adds && !server_.records().peering_named(change.peer))
    co_return invalid("no peer is named '" + change.peer + "'");
  for (int attempt = 0; attempt < kWriteAttempts; ++attempt) {
    consul::ExportedServices entry;
    entry.name = "default";
    if (const auto stored = server_.records().exported_services(); !stored.empty()) {
      auto decoded = consul::decode<consul::ExportedServices>(stored);
      if (!decoded) co_return failed({SY_INVALID, decoded.error().message()});
      entry = *std::move(decoded);
    }
    if (auto wrong = peering::change_exports(entry, change); !wrong.empty())
      co_return invalid(std::move(wrong));
    auto body = request_for("upsert-cas", entry);
    const auto [outcome, reply] = co_await server_.call_bytes("ConfigEntry.Apply", std::move(body));
    if (!outcome) co_return failed(outcome);
    if (!msgpack::Reader{reply}.boolean()) continue;
    if (entry.services->empty()) co_await drop_empty_exports(server_);
    std::vector<std::byte> written;
    consul::encode(entry, written);
    co_return exported_to(written, change.peer);
  }
  co_return failed({SY_AGAIN, "others keep changing what is exported: ask again"});
}

Task<GrpcResult<messages::TrustBundleReadResponse>>
Management::read_bundle(messages::TrustBundleReadRequest request) const {
  messages::TrustBundleReadResponse response;
  if (auto bundle = server_.records().bundle(request.name()))
    *response.mutable_bundle() = *std::move(bundle);
  co_return response;
}

Task<GrpcResult<messages::TrustBundleListByServiceResponse>>
Management::list_bundles(messages::TrustBundleListByServiceRequest request) const {
  messages::TrustBundleListByServiceResponse response;
  const auto entry = server_.records().exported_services();
  for (const auto& peer : consumers_of(entry, request.servicename()))
    if (auto bundle = server_.records().bundle(peer)) *response.add_bundles() = *std::move(bundle);
  co_return response;
}

Task<GrpcResult<std::string>>
Management::exchange(messages::Peering peering, peerstream::Token token) const {
  using namespace hashicorp::consul::internal::peerstream;
  ExchangeSecretRequest request;
  request.set_peerid(token.peer_id);
  request.set_establishmentsecret(token.secret);
  const auto& addresses = token.manual_addresses.empty() ? token.addresses : token.manual_addresses;
  const auto limit = Workers::Clock::now() + kExchangeLimit;
  for (std::size_t next = 0;; ++next) {
    const auto& address = addresses[next % addresses.size()];
    GrpcChannel channel{server_.grpc(), target_of(peering, address)};
    const auto answer = co_await GrpcUnary<ExchangeSecretResponse>{
        channel,
        "/hashicorp.consul.internal.peerstream.PeerStreamService/ExchangeSecret",
        request,
        {kAttemptLimit}};
    co_await server_.worker().turn();
    if (answer) co_return (*answer).streamsecret();
    auto status = answer.status();
    if (status.code == SY_GRPC_PERMISSION_DENIED)
      co_return GrpcStatus{
          status.code, "a new peering token must be generated: " + status.message, {}};
    const auto each_asked = next + 1 >= std::min(addresses.size(), kAddressesAsked);
    const auto leaves = server_.leaves();
    if (leaves || (each_asked && Workers::Clock::now() + kPause > limit)) {
      status = not_exchanged(peering, address, std::move(status));
      if (leaves)
        status.message += "; peering is swapped or stops, and asked no further: try again";
      co_return status;
    }
    co_await server_.pause(kPause);
  }
}

GrpcService management(Server& server, const Management& management) {
  GrpcMethods methods;
  add(methods, management, "GenerateToken", &Management::generate_token);
  add(methods, management, "Establish", &Management::establish);
  add(methods, management, "PeeringRead", &Management::read);
  add(methods, management, "PeeringList", &Management::list);
  add(methods, management, "PeeringWrite", &Management::write);
  add(methods, management, "PeeringDelete", &Management::remove);
  add(methods, management, "TrustBundleRead", &Management::read_bundle);
  add(methods, management, "TrustBundleListByService", &Management::list_bundles);
  return {
      server.host(),
      "hashicorp.consul.internal.peering.PeeringService",
      SY_GRPC_ON_INTERNAL,
      std::move(methods),
      std::as_bytes(std::span{consul_peering_descriptors})};
}

} // namespace switchyard::peering
