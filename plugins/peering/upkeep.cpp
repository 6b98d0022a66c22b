#include <switchyard/grpc/client.hpp>

#include <plugins/peering/importer.hpp>
#include <plugins/peering/target.hpp>
#include <plugins/peering/upkeep.hpp>
#include <proto/peerstream/retry.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace switchyard::peering {
namespace {

constexpr auto kNoTimeout = std::chrono::nanoseconds::max();
constexpr std::chrono::seconds kAfterFailure{5}; // of a command
constexpr std::chrono::seconds kStatusLimit{1};
constexpr std::chrono::seconds kMoment{1};

// Of a deletion that is said once more: for an attempt, and between two.
constexpr std::chrono::seconds kSayLimit{3};
constexpr std::chrono::milliseconds kSayPause{250};

constexpr std::size_t kDeletedMax = 1024;

constexpr std::string_view kStreamResources =
    "/hashicorp.consul.internal.peerstream.PeerStreamService/StreamResources";

peerstream::Message
opening(const messages::Peering& peering, const std::string& secret, const Config& config) {
  peerstream::Message message;
  auto& open = *message.mutable_open();
  open.set_peerid(peering.peerid());
  open.set_streamsecretid(secret);
  open.mutable_remote()->set_partition("default");
  open.mutable_remote()->set_datacenter(config.datacenter);
  return message;
}

/// Whether a peer that ends a stream so may have left unread what was sent, as in a swap.
bool has_walked_out(sy_grpc_code code) {
  return code == SY_GRPC_FAILED_PRECONDITION || code == SY_GRPC_UNAVAILABLE ||
         code == SY_GRPC_UNKNOWN || code == SY_GRPC_DEADLINE_EXCEEDED;
}

} // namespace

void Upkeep::look_soon() {
  server_.worker().post([this] { server_.look([this] { look(); }); });
}

void Upkeep::resign_soon() {
  server_.worker().post([this] { server_.look([this] { resign(); }); });
}

void Upkeep::resign() {
  const auto leader = server_.leader();
  for (const auto& [_, session] : sessions_.all())
    session->resign(leader);
  sessions_.forget_but({});
  clean_.clear();
  wake_all();
}

void Upkeep::look() {
  if (server_.leaves()) return;
  if (!server_.leads()) return resign();
  const auto restores = server_.records().restores();
  if (std::exchange(restores_, restores) != restores) clean_.clear(); // their remains may be back
  std::set<std::string> known;
  std::set<std::string> active; // a new token for one that has ended begins with nothing
  for (const auto& peering : server_.records().peerings()) {
    known.insert(peering.id());
    if (peerstream::is_active(peering)) active.insert(peering.id());
    look_at(peering);
  }
  std::erase_if(clean_, [&](const auto& each) { return !known.contains(each.first); });
  sessions_.forget_but(active);
  for (const auto& [id, session] : sessions_.all()) {
    // Nobody has deleted it: an older backup was restored, and a newer one may follow.
    if (!known.contains(id) && !session->terminates()) session->leave();
    session->look();
  }
}

void Upkeep::look_at(const messages::Peering& peering) {
  const auto& id = peering.id();
  const bool active = peerstream::is_active(peering);
  const auto session = sessions_.find(id);
  const auto secret = secret_of(peering);
  if (active) {
    clean_.erase(id);
    std::erase(deleted_, id); // a backup has brought it back
  }
  if (session && !active && !session->finished()) {
    session->terminate();
    // One that cannot say it has been given up by then.
    server_.worker().cancel(again_);
    again_ = server_.worker().at(
        Workers::Clock::now() + Session::kPatience + kMoment, [this] { look_soon(); });
  } else if (const auto dialled = dialled_.find(id);
             dialled != dialled_.end() && (active || !session)) {
    const auto& [shown, pause] = dialled->second;
    if (shown == secret) return;
    if (session) session->leave(); // a new token may be one of another cluster
    if (pause) pause->give();
  } else if (cleaning_.contains(id)) {
    return; // looks again at its end
  } else if (!secret.empty()) {
    server_.background().start(dial(id));
  } else if (!active && clean_[id] != peering.state()) {
    clean_[id] = peering.state(); // one that had ended there may be deleted here, too
    server_.background().start(clean_up(peering));
  }
}

/// What a peering is dialled with; empty: it is not to be.
std::string Upkeep::secret_of(const std::optional<messages::Peering>& peering) const {
  if (!peering || !peerstream::is_active(*peering) || !dials(*peering)) return {};
  const auto secrets = server_.records().secrets(peering->id());
  return secrets ? secrets->stream().activesecretid() : std::string{};
}

void Upkeep::begin() {
  server_.worker().post([this] { server_.leave(false); });
}

void Upkeep::leave() {
  server_.leave(true);
  for (const auto& [_, session] : sessions_.all())
    session->leave();
  for (const auto& [_, said_on] : saying_) {
    if (const auto channel = said_on.lock()) channel->close();
  }
  wake_all();
}

void Upkeep::wake_all() {
  for (const auto& signal : std::set{waiting_})
    signal->give();
}

Task<> Upkeep::dial(std::string id) {
  dialled_[id];
  try {
    co_await stay_connected(id);
  } catch (const Failure& failure) { // until the catalog tells that it is there again
    server_.host().log(
        SY_LOG_WARN, std::string{"a peer is not dialled any more why="} + failure.what());
  }
  dialled_.erase(id);
  look_soon();
}

/// Until the peering ends, or this server's term.
Task<> Upkeep::stay_connected(std::string id) {
  peerstream::Retries retries;
  std::uint32_t next = 0;
  auto& dialled = dialled_.at(id);
  while (!server_.leaves() && server_.leads()) {
    const auto peering = server_.records().peering(id);
    dialled.secret = secret_of(peering);
    if (dialled.secret.empty()) co_return;
    const auto& addresses = addresses_in(*peering);
    const auto count = static_cast<std::uint32_t>(addresses.size());
    const auto address = addresses.Get(static_cast<int>(next++ % count));
    const auto begin = Workers::Clock::now();
    bool heard = false;
    const auto code = co_await converse(*peering, dialled.secret, address, heard);
    if (code == peerstream::kOk) co_return;
    const auto lasted = Workers::Clock::now() - begin > peerstream::Exchange::kHeartbeatInterval;
    const auto delay = retries.after({code, heard, lasted}, count);
    dialled.pause = std::make_shared<Signal>();
    look_soon(); // for what has changed while it talked
    co_await wait(dialled.pause, delay);
  }
}

/// How it ended; OK: for good. `heard`: the peer has said something.
Task<std::int32_t>
Upkeep::converse(messages::Peering peering, std::string secret, std::string address, bool& heard) {
  GrpcChannel channel{server_.grpc(), target_of(peering, address)};
  const auto shared = std::make_shared<GrpcStream>(
      channel, SY_GRPC_BIDIRECTIONAL, kStreamResources, GrpcCallOptions{kNoTimeout});
  auto& stream = *shared;
  const auto session = std::make_shared<Session>(server_, peering);
  sessions_.enter(peering.id(), session);
  const std::function<void()> hang_up = [&channel] { channel.close(); };
  const auto how =
      co_await session->talk(stream, opening(peering, secret, server_.config()), hang_up);
  const auto code = how.status.code();
  heard = session->status().has_lastreceive();
  static_cast<void>(
      co_await ended(peering.id(), *session, how)); // or it is dialled, and told, again
  // A refusal can fail the first send before its status has been read, which a cancel would
  // replace. Only the status tells whether a deletion has been heard.
  const auto refused = !heard && code == peerstream::kUnknown;
  if (!refused && !session->terminates()) stream.cancel();
  const auto limit = server_.worker().at(
      Workers::Clock::now() + kStatusLimit, [weak = std::weak_ptr{shared}, hang_up] {
        if (!weak.expired()) hang_up();
      });
  const auto end = co_await stream.ended();
  co_await server_.worker().turn();
  server_.worker().cancel(limit);
  const auto told = end.status.code;
  if (session->terminates() && has_walked_out(told))
    server_.background().start(say_deleted(peering, secret));
  if (code == peerstream::kOk || told == SY_GRPC_OK || told == SY_GRPC_CANCELLED) co_return code;
  const auto& why = end.status.message;
  sessions_.explain(peering.id(), why.starts_with(address) ? why : address + ": " + why);
  // As one that knows no such peering has it.
  const bool unknown = told == SY_GRPC_INVALID_ARGUMENT;
  server_.host().log(
      unknown ? SY_LOG_WARN : SY_LOG_INFO,
      "a peer does not go on peer=" + peering.name() + " address=" + address +
          " code=" + std::to_string(told) + " why=" + why +
          (unknown ? "; when the peering was deleted there, delete it here, too" : ""));
  co_return static_cast<std::int32_t>(told);
}

/// On streams of its own, until the peer takes it or for Session::kPatience. The record of the
/// peering goes meanwhile.
Task<> Upkeep::say_deleted(messages::Peering peering, std::string secret) {
  const auto until = Workers::Clock::now() + Session::kPatience;
  const auto& addresses = addresses_in(peering);
  const auto open = opening(peering, secret, server_.config());
  peerstream::Message terminated;
  terminated.mutable_terminated();
  for (int next = 0; Workers::Clock::now() < until; ++next) {
    co_await wait(std::make_shared<Signal>(), kSayPause);
    if (server_.leaves() || !server_.leads()) break;
    const auto target = target_of(peering, addresses.Get(next % addresses.size()));
    const auto channel = std::make_shared<GrpcChannel>(server_.grpc(), target);
    saying_[peering.id()] = channel;
    GrpcStream stream{
        *channel, SY_GRPC_BIDIRECTIONAL, kStreamResources, GrpcCallOptions{kSayLimit}};
    static_cast<void>(co_await stream.send(open)); // the status tells
    static_cast<void>(co_await stream.send(terminated));
    static_cast<void>(stream.finish_sending());
    while (co_await stream.receive<std::string>()) {
    }
    const auto end = co_await stream.ended();
    co_await server_.worker().turn();
    saying_.erase(peering.id());
    if (!has_walked_out(end.status.code) && end.status.code != SY_GRPC_CANCELLED) co_return;
  }
  server_.host().log(
      SY_LOG_WARN,
      "a peer may not have heard of the deletion: delete it there, too peer=" + peering.name());
}

bool Upkeep::has_deleted(const std::string& id) const {
  return std::ranges::find(deleted_, id) != deleted_.end();
}

Task<bool> Upkeep::ended(std::string id, const Session& session, peerstream::Exchange::End end) {
  using Why = peerstream::Exchange::End::Why;
  const auto failed = end.why == Why::Failed;
  sessions_.leave(id, session, failed ? std::optional{end.status.message()} : std::nullopt);
  if (end.why != Why::Terminated || has_new_secret(id)) co_return true;
  messages::PeeringTerminateByIDRequest request;
  request.set_id(id);
  auto known = written(id);
  for (;;) { // the other side may not say it again
    const auto outcome = co_await server_.propose(CommandType::PeeringTerminateById, request);
    if (outcome) co_return true;
    server_.host().log(SY_LOG_WARN, "a peering does not end why=" + outcome.error);
    static_cast<void>(co_await server_.becomes_ready(Workers::Clock::now() + Server::kLeadBack));
    if (server_.leaves() || !server_.leads()) co_return false;
    if (!known) known = written(id);
    co_await wait(std::make_shared<Signal>(), kAfterFailure);
    const auto now = written(id);
    if (known && now && *known != *now) co_return true; // it has been established again
  }
}

/// Whether a peering that is dialled has been established again since: what the other side has
/// ended is not that one.
bool Upkeep::has_new_secret(const std::string& id) const {
  const auto dialled = dialled_.find(id);
  if (dialled == dialled_.end()) return false;
  try {
    const auto secret = secret_of(server_.records().peering(id));
    return !secret.empty() && secret != dialled->second.secret;
  } catch (const Failure&) {
    return false;
  }
}

/// The index at which the record of a peering was written last; nothing while there is no catalog.
std::optional<std::uint64_t> Upkeep::written(const std::string& id) const {
  try {
    const auto peering = server_.records().peering(id);
    return peering ? peering->modifyindex() : 0;
  } catch (const Failure&) {
    return std::nullopt;
  }
}

/// Removes what is left of a peering that one side has deleted, and the peering itself if that was
/// this side.
Task<> Upkeep::clean_up(messages::Peering peering) {
  const auto& id = peering.id();
  cleaning_.insert(id);
  Outcome outcome;
  try {
    outcome = co_await remove(peering);
  } catch (const Failure& failure) {
    outcome = {failure.status(), failure.what()};
  }
  if (!outcome) {
    server_.host().log(SY_LOG_WARN, "what a peer has left cannot be removed why=" + outcome.error);
    co_await wait(std::make_shared<Signal>(), kAfterFailure);
    clean_.erase(id);
  }
  cleaning_.erase(id);
  look_soon(); // it may have been established again
}

Task<Outcome> Upkeep::remove(const messages::Peering& peering) {
  const auto outcome = co_await remove_imported(server_, peering.name());
  if (!outcome || peering.state() != messages::DELETING) co_return outcome;
  if (!has_deleted(peering.id())) deleted_.push_back(peering.id());
  if (deleted_.size() > kDeletedMax) deleted_.pop_front();
  messages::PeeringDeleteRequest request;
  request.set_name(peering.name());
  request.set_partition(peering.partition());
  co_return co_await server_.propose(CommandType::PeeringDelete, request);
}

Task<> Upkeep::wait(std::shared_ptr<Signal> signal, std::chrono::nanoseconds time) {
  waiting_.insert(signal);
  if (server_.leaves() || !server_.leads()) signal->give();
  const auto due = Workers::Clock::now() + time;
  const auto alarm = server_.worker().at(due, [signal] { signal->give(); });
  co_await *signal;
  server_.worker().cancel(alarm);
  waiting_.erase(signal);
}

} // namespace switchyard::peering
