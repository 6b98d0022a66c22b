#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/registration.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/server.hpp>
#include <plugins/catalog/state/autopilot.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/federation_states.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/peerings.hpp>
#include <plugins/catalog/state/services.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/state/uuid.hpp>
#include <proto/consul/session.hpp>
#include <proto/consul/state_record.hpp>
#include <proto/consul/time.hpp>
#include <proto/consul/txn.hpp>

#include <algorithm>
#include <charconv>
#include <set>
#include <span>

namespace switchyard::catalog {
namespace {

// They answer short reads that were held, and another plugin may keep one with its answer.
constexpr std::size_t kClusterThreads = 2;

// How long those who wait for something new are answered when it leaves.
constexpr std::chrono::seconds kAnswersLimit{5};

// For that, and for raft to answer what it was given before; the host waits for 10 s.
constexpr std::chrono::seconds kCloseLimit{9};

// For raft's answer to what no client waits for. The host waits for no such thing before it stops a
// version that was replaced, whose code would have to stay. The command may still be committed.
constexpr std::chrono::seconds kOwnLimit{4};

// How often calls that wait for another version, or for a leader to catch up, are looked after.
constexpr std::chrono::milliseconds kLookInterval{10};

// By then it is no swap of raft, and the followers have taken their reads elsewhere.
constexpr std::chrono::seconds kLeadLost{2};

// How long those who read may take to be done with a state that is closed.
constexpr std::chrono::seconds kReadersLimit{2};

// And once the swap has failed for them, when nobody would serve without this version.
constexpr std::chrono::seconds kLastReadersLimit{5};

/// An agent of Consul says this of its node, also when it has no segment.
bool is_of_agent(const consul::Node& node) {
  return node.meta && node.meta->contains("consul-network-segment");
}

// A session that could not be ended is tried again so late.
constexpr std::chrono::nanoseconds kAgain = std::chrono::seconds{1};

// How often the leader looks for sessions without a timer; soon at first, when most are found.
constexpr std::chrono::seconds kSessionsSoon{1};
constexpr std::chrono::minutes kSessionsInterval{1};

// What every server of Consul is in the catalog.
constexpr std::string_view kConsulService = "consul";
constexpr const char* kNonVoter = "non_voter"; // in its metadata, by Consul's leaders too

/// Why a command has come to nothing, or to nobody knows what.
std::string_view sentence(sy_status status) {
  switch (status) {
  case SY_CANCELLED: // raft was swapped or stopped, perhaps with the command in its log
  case SY_RAFT_UNKNOWN: return kLeadershipLost;
  case SY_TIMED_OUT: return "timed out before the command was applied";
  case SY_LIMIT: return "too many commands are under way, or this one is too large";
  default: return "the replicated log is not available";
  }
}

} // namespace

Server::Server(const Host& host, Config config)
    : host_{host},
      config_{std::move(config)},
      raft_{host},
      session_timers_{workers_, [this](const std::string& session) { expire(session); }},
      coordinate_updates_{
          workers_,
          [this](const auto& coordinates) {
            const auto type = static_cast<std::uint8_t>(CommandType::CoordinateBatchUpdate);
            std::vector<std::byte> command{static_cast<std::byte>(type | kIgnoreUnknown)};
            consul::encode_coordinates(coordinates, command);
            propose(std::move(command));
          }},
      tombstone_timer_{
          workers_,
          config_.tombstone_ttl,
          [this] {
            const auto machine = this->machine();
            return machine ? machine->applied() : 0;
          },
          [this](std::uint64_t index) { reap_tombstones(index); }},
      remote_{host, config_.server_name, outstanding_},
      peers_{
          raft_,
          workers_,
          remote_,
          [this] {
            const auto machine = this->machine();
            const auto set = machine ? autopilot::get(*machine->snapshot()) : std::nullopt;
            return set.value_or(autopilot::defaults());
          },
          [this](const consul::ServerHealth& peer) { register_peer(peer); },
          [this](const std::vector<std::string>& ids) { deregister_others(ids); }},
      router_{
          host,
          config_.datacenter,
          config_.server_name,
          config_.rpc_hold_timeout,
          raft_,
          leadership_,
          [this] { return is_blank(); },
          workers_,
          outstanding_,
          metrics_},
      held_calls_{host, outstanding_},
      queries_{
          [this]() -> std::shared_ptr<const Snapshot> {
            const auto machine = this->machine();
            return machine ? machine->snapshot() : nullptr;
          },
          [this](CallPointer call, bool blocks) { held_calls_.take(std::move(call), blocks); },
          watches_,
          query_workers_,
          watch_workers_,
          metrics_},
      observers_{host, watches_, observer_worker_, [this]() -> std::optional<std::uint64_t> {
                   const auto machine = this->machine();
                   return machine ? std::optional{machine->applied()} : std::nullopt;
                 }} {}

void Server::open() {
  workers_.start(host_, "catalog-cluster", kClusterThreads);
  query_workers_.start(host_, "catalog-query", config_.query_threads);
  watch_workers_.start(host_, "catalog-watch", config_.query_threads);
  name_worker_.start(host_, "catalog-dns", 1);
  observer_worker_.start(host_, "catalog-tell", 1);
  closing_states_.close(kLastReadersLimit);
  auto machine = std::make_shared<Machine>(
      host_,
      config_.data_dir,
      closing_states_,
      watches_,
      lock_delays_,
      raft_,
      [this](const sy_raft_leadership& leadership) { led(leadership); });
  if (!lock_delays_.take_from(config_.data_dir, LockDelays::Clock::now()))
    host_.log(SY_LOG_WARN, "lock delays are lost: cannot read them in " + config_.data_dir);
  leadership_.set_open(true);
  current_in_ = 0;
  {
    const std::lock_guard lock{mutex_};
    machine_ = machine;
  }
  router_.begin_to_hold();
  observers_.lead(false); // after a hand-over that has failed, they can read again
  try {
    registered_ = std::make_unique<RaftMachine<Machine>>(host_, *machine, SY_RAFT_PERSISTENT);
  } catch (const std::exception&) { // one that was given up meanwhile is never stopped
    leadership_.set_open(false);
    const std::lock_guard lock{mutex_};
    machine_.reset();
    throw;
  }
  held_calls_.end();
  workers_.post([this] { held_calls_.pass_on(); }); // not within the limit of take_over()
}

void Server::let_go() {
  held_calls_.hold();
  if (const auto machine = this->machine())
    machine->leave(); // raft may be writing a snapshot of it
  registered_.reset();
  session_timers_.stop_all();
  tombstone_timer_.stop();
  peers_.stop();
  observers_.lead(false);
  leads_ = false;
  std::shared_ptr<Machine> machine;
  {
    const std::lock_guard lock{mutex_};
    machine.swap(machine_);
  }
  queries_.leave_all();
  if (!closing_) coordinate_updates_.pass(); // they have been answered: for the next version
  coordinate_updates_.stop();
  if (!machine) return;
  leadership_.set_open(false);
  router_.resume(); // who waits for it to catch up waits for the next version now
  // What is flushed is not applied again by the next start, which would have brought them.
  if (closing_ && !lock_delays_.keep_in(config_.data_dir, LockDelays::Clock::now()))
    host_.log(SY_LOG_WARN, "lock delays are lost: cannot write to " + config_.data_dir);
  closing_states_.add(machine->close());
  machine.reset();
  closing_states_.close(kReadersLimit); // else it cannot be opened, which says so
  look_for_successor(Workers::Clock::now() + config_.rpc_hold_timeout);
}

/// Raft has a state machine again once another version serves. When none does by then, neither may
/// this one ever again. The one that has come may be swapped in its turn.
void Server::look_for_successor(Workers::Clock::time_point until) {
  workers_.at(Workers::Clock::now() + kLookInterval, [this, until] {
    if (machine()) return; // it has come to nothing
    router_.follow();      // raft tells of a new leader only who has a state
    // A version that has quiesced gets no drain of its own.
    if (held_calls_.netrpc_drains()) {
      router_.hold_no_more();
      router_.resume();
    }
    bool found = false;
    static_cast<void>(raft_.state([&](const sy_raft_state& state) { found = state.machine != 0; }));
    if (found) {
      held_calls_.pass_on();
      return look_for_successor(Workers::Clock::now() + config_.rpc_hold_timeout);
    }
    if (Workers::Clock::now() < until) return look_for_successor(until);
    held_calls_.end();
    held_calls_.pass_on();
  });
}

void Server::close() {
  const auto until = Workers::Clock::now() + kCloseLimit;
  closing_ = true;
  router_.cancel_all();
  answer_who_waits();
  coordinate_updates_.stop(); // nobody would apply them; agents tell them again
  tombstone_timer_.stop();
  peers_.stop();
  name_worker_.end();
  observer_worker_.end();
  workers_.end(); // before those to whom it gives what was held
  query_workers_.end();
  watch_workers_.end();
  // A command that another version has taken over is answered once that has applied it.
  const bool answered = outstanding_.wait(until - Workers::Clock::now());
  router_.cancel_all();       // what raft has not taken is held
  queries_.cancel_all(until); // who has come meanwhile
  let_go();
  if (answered) return;
  throw Failure{SY_TIMED_OUT, "raft has not answered commands that it was given before"};
}

void Server::answer_who_waits() {
  queries_.cancel_all(Workers::Clock::now() + kAnswersLimit);
}

std::shared_ptr<Machine> Server::machine() const {
  const std::lock_guard lock{mutex_};
  return machine_;
}

bool Server::read(const std::function<void(const WhileOpen&)>& look) const {
  const auto open = machine();
  if (!open) return false;
  const WhileOpen state{open->snapshot(), [this] { return machine() != nullptr; }};
  try {
    look(state);
  } catch (const std::exception&) {
    if (!state.given_up()) throw;
  }
  return !state.given_up();
}

void Server::led(const sy_raft_leadership& leadership) {
  leadership_.told(leadership);
  const auto leader = leadership_.leader();
  if (!leader.address.empty()) {
    workers_.post([this] {
      router_.follow();
      router_.resume();
    });
  }
  const bool leads = leader.here;
  const bool anew = leads && leadership.term != std::exchange(term_, leadership.term);
  const bool led = std::exchange(leads_, leads);
  if (leads == led && !anew) return;
  session_timers_.stop_all(); // another may have led meanwhile, and renewed what runs out here
  if (led) {
    peers_.stop();
    tombstone_timer_.stop();
    observers_.lead(false); // also when it leads anew: until it has what another has committed
    workers_.at(Workers::Clock::now() + kLeadLost, [this] { // it may never hear of a write again
      if (!leadership_.leader().here) queries_.cancel_unless_stale();
    });
  }
  if (leads) {
    peers_.start();
    tombstone_timer_.start();
    workers_.post([this] { begin_to_lead(); });
  }
}

/// Does what depends on the state, once everything that was committed before has been applied here.
void Server::begin_to_lead() {
  const auto term = leadership_.leader().term;
  const auto done = [this, term, token = outstanding_.begin()](const RaftOutcome& outcome) {
    if (outcome.status != SY_OK) {
      workers_.at(Workers::Clock::now() + kLookInterval, [this] {
        if (leadership_.leader().here && machine()) begin_to_lead();
      });
      return;
    }
    current_in_ = term;
    logged_at_boundary(host_, [this] { // before any operator's or agent's
      const auto seen = peers_.health();
      for (const auto& peer : *seen.servers)
        if (!peer.version.empty()) register_peer(peer); // it has answered
      configure_autopilot();
    });
    leadership_.caught_up(term);
    workers_.post([this] {
      router_.resume();
      const auto machine = this->machine();
      if (!machine) return;
      logged_at_boundary(host_, [&] { take_charge_of(*machine->snapshot()); });
      if (!looks_after_sessions_.exchange(true)) look_after_sessions(kSessionsSoon);
      observers_.lead(true);
      if (!leadership_.ready()) observers_.lead(false); // it was lost meanwhile
    });
  };
  const auto status = raft_.verify(kOwnLimit, done);
  if (status != SY_OK) done({status, 0, {}, {}});
}

void Server::restored() {
  logged_at_boundary(host_, [this] { // the restore has happened, whatever fails here
    configure_autopilot();
    if (const auto machine = this->machine()) take_charge_of(*machine->snapshot());
  });
}

void Server::take_charge_of(const Snapshot& state) {
  for (const auto& session : sessions::list(state))
    session_timers_.restart(session.id, session.ttl);
  record_datacenter(state);
}

/// A session has no timer yet when its creation was answered to another version of the plugin, or
/// to nobody, as it took too long; or when the state could not be read.
void Server::look_after_sessions(std::chrono::seconds after) {
  workers_.at(Workers::Clock::now() + after, [this, after] {
    const auto machine = this->machine();
    if (!machine || closing_ || !leadership_.leader().here) {
      looks_after_sessions_ = false;
      return;
    }
    logged_at_boundary(host_, [&] {
      for (const auto& session : sessions::list(*machine->snapshot()))
        session_timers_.begin(session.id, session.ttl);
    });
    look_after_sessions(std::min<std::chrono::seconds>(2 * after, kSessionsInterval));
  });
}

void Server::configure_autopilot() {
  const auto machine = this->machine();
  if (!machine || autopilot::get(*machine->snapshot())) return;
  consul::AutopilotSetConfigRequest request;
  request.datacenter = config_.datacenter;
  request.config = autopilot::defaults();
  propose(command(CommandType::Autopilot, request));
}

/// Without mesh gateways: none leads another datacenter to these servers.
void Server::record_datacenter(const Snapshot& state) {
  if (federation_states::get(state, config_.datacenter)) return;
  consul::FederationStateRequest request;
  request.datacenter = request.state.datacenter = config_.datacenter;
  request.op = "upsert";
  request.state.updated_at = consul::time_of(std::chrono::system_clock::now());
  propose(command(CommandType::FederationState, request));
}

/// As the service "consul" of a node that lives: what Consul's leader makes of a member of gossip.
void Server::register_peer(const consul::ServerHealth& peer) {
  const auto machine = this->machine();
  if (!config_.assume_serf_health || !machine) return;
  if (current_in_ != leadership_.leader().term) return; // the log may have a node of this id
  const auto name = name_of(peer.id);
  const auto known = services::get(*machine->snapshot(), name, kConsulService);
  auto meta = known ? known->meta : std::nullopt;
  if (!meta) meta.emplace();
  meta->insert_or_assign(kNonVoter, peer.voter ? "false" : "true");
  meta->insert_or_assign("version", peer.version);
  for (const auto& [key, port] :
       {std::pair{"grpc_port", config_.grpc_port},
        std::pair{"grpc_tls_port", config_.grpc_tls_port}}) {
    meta->erase(key);
    if (port != 0) meta->emplace(key, std::to_string(port));
  }
  const auto colon = peer.address.rfind(':');
  if (colon == std::string::npos) return;
  consul::RegisterRequest request;
  auto& service = request.service.emplace();
  const auto* const end = peer.address.data() + peer.address.size();
  std::from_chars(peer.address.data() + colon + 1, end, service.port);
  request.address = peer.address.substr(0, colon);
  if (request.address.starts_with('[')) // of IPv6
    request.address = request.address.substr(1, request.address.size() - 2);
  const auto node = nodes::get(*machine->snapshot(), name);
  const bool has_agent = node && is_of_agent(*node);
  if (known && known->meta == meta && known->port == service.port &&
      (has_agent || (node && node->address == request.address))) {
    return found_alive(name);
  }
  request.datacenter = config_.datacenter;
  if (!no_node_id(peer.id)) request.id = peer.id;
  if (node && !node->id.empty()) request.id = node->id;
  request.node = name;
  request.skip_node_update = has_agent;
  if (node) { // what others have said of it stays
    request.tagged_addresses = node->tagged_addresses;
    request.node_meta = node->meta;
  }
  service.id = service.service = kConsulService;
  service.weights = consul::Weights{1, 1};
  service.meta = std::move(meta);
  request.checks.emplace().push_back(alive(name));
  propose(command(CommandType::Register, request));
}

/// What has been a server, and is none of `peers`: it was removed, or came with a backup. Its node
/// stays where an agent or another service is on it.
void Server::deregister_others(const std::vector<std::string>& peers) {
  const auto machine = this->machine();
  if (!config_.assume_serf_health || !machine || !leadership_.ready()) return;
  std::set<std::string> names;
  for (const auto& id : peers)
    names.insert(fold(name_of(id)));
  const auto state = machine->snapshot();
  for (const auto& [name, service] : services::list_of_name(*state, kConsulService)) {
    const auto by_a_leader =
        service.id == kConsulService && service.meta && service.meta->contains(kNonVoter);
    const auto node = nodes::get(*state, name);
    if (!by_a_leader || names.contains(name) || !node) continue;
    host_.log(SY_LOG_INFO, "deregistering what is no server any more node=" + node->node);
    consul::DeregisterRequest request;
    request.datacenter = config_.datacenter;
    request.node = node->node;
    if (is_of_agent(*node) || services::list_of_node(*state, name).size() > 1)
      request.service_id = kConsulService;
    propose(command(CommandType::Deregister, request));
  }
}

void Server::found_alive(const std::string& node) {
  const auto machine = this->machine();
  if (!config_.assume_serf_health || !machine) return;
  const auto known = checks::get(*machine->snapshot(), node, checks::kSerfHealth);
  if (!known || !is_lost(*known)) return;
  auto check = alive(node);
  check.modify_index = known->modify_index; // it may be about to go, with its node
  consul::TxnRequest request;
  request.datacenter = config_.datacenter;
  request.ops.emplace().emplace_back().check = consul::TxnCheckOp{"cas", std::move(check)};
  propose(command(CommandType::Txn, request));
}

std::string Server::name_of(const std::string& id) const {
  const auto machine = this->machine();
  const auto node = machine ? nodes::get_by_id(*machine->snapshot(), id) : std::nullopt;
  return node ? node->node : id;
}

/// Not of a server that stops: its workers end with what they were to do later.
void Server::expire(const std::string& session) {
  const auto machine = this->machine();
  if (!machine || closing_ || !leadership_.ready()) return; // nor could it be renewed
  if (!sessions::get(*machine->snapshot(), session)) return;
  consul::SessionRequest request;
  request.datacenter = config_.datacenter;
  request.op = "destroy";
  request.session.id = session;
  const auto done = [this, session, token = outstanding_.begin()](const RaftOutcome& outcome) {
    if (outcome.status == SY_OK) {
      metrics_.sessions_expired.add();
    } else if (leadership_.leader().here) {
      session_timers_.restart(session, kAgain);
    }
  };
  const auto status = raft_.propose(command(CommandType::Session, request), kOwnLimit, done);
  if (status != SY_OK) done({status, 0, {}, {}});
}

void Server::reap_tombstones(std::uint64_t index) {
  const auto machine = this->machine();
  if (!machine || !kvs::has_tombstones(*machine->snapshot(), index)) return;
  consul::TombstoneRequest request;
  request.datacenter = config_.datacenter;
  request.op = "reap";
  request.reap_index = index;
  propose(command(CommandType::Tombstone, request));
}

namespace {

/// Whether a Consul of 1.8 would end by it, or take it for something of its own cluster.
bool is_newer(std::span<const std::byte> command) {
  const auto type = static_cast<CommandType>(command[0] & ~std::byte{kIgnoreUnknown});
  const auto has_peer = [&]<class Request>(Request) {
    const auto request = consul::decode<Request>(command.subspan(1));
    return request && !request->peer_name.empty();
  };
  if (type == CommandType::Register) return has_peer(consul::RegisterRequest{});
  if (type == CommandType::Deregister) return has_peer(consul::DeregisterRequest{});
  return type > CommandType::FederationState;
}

} // namespace

/// Nobody waits for it: when it comes to nothing there will be others.
void Server::propose(std::vector<std::byte> command) {
  static_cast<void>(
      raft_.propose(command, kOwnLimit, [token = outstanding_.begin()](const RaftOutcome&) {}));
}

sy_status Server::propose(
    std::vector<std::byte> command, std::chrono::nanoseconds timeout, RaftOutcome::Done done) {
  const auto machine = this->machine();
  if (!machine) return SY_AGAIN;
  machine->check(command);
  const auto mixed = has_consul_servers();
  if (!mixed.has_value()) return SY_AGAIN;
  if (*mixed && is_newer(command)) {
    throw Failure{SY_UNSUPPORTED, "a server of the cluster is a Consul that does not know this"};
  }
  return raft_.propose(
      command,
      timeout,
      [done = std::move(done), token = outstanding_.begin()](RaftOutcome outcome) {
        if (outcome.status != SY_OK) return done(outcome);
        const Result result{
            {reinterpret_cast<const char*>(outcome.result.data()), outcome.result.size()}};
        if (result.refused()) return done({SY_REFUSED, outcome.index, {}, result.content()});
        outcome.result = std::as_bytes(std::span{result.content()});
        done(outcome);
      });
}

void Server::propose(
    const CallPointer& call,
    std::vector<std::byte> command,
    Terms terms,
    Router::Here here,
    Finish finish) {
  struct Pending {
    Outstanding::Token token; ///< goes last
    CallPointer call;
    Terms terms;
    Router::Here here;
    Finish finish;
  };

  auto pending = std::make_unique<Pending>(
      Pending{outstanding_.begin(), call, std::move(terms), std::move(here), std::move(finish)});
  // Told once, by raft or here, and so small that no std::function allocates for it.
  const auto done = [this, given = pending.get()](const RaftOutcome& outcome) {
    const std::unique_ptr<Pending> ended{given};
    auto& [_, answered, asked, again, tell] = *ended;
    if (raft_not_now(outcome.status)) {
      return router_.again(answered, std::move(asked), std::move(again));
    }
    if (outcome.status != SY_OK) return answered->fail(sentence(outcome.status));
    const Result result{
        {reinterpret_cast<const char*>(outcome.result.data()), outcome.result.size()}};
    if (result.refused()) return answered->fail(result.content());
    tell(*answered, result.content());
  };
  const auto status = raft_.propose(command, config_.apply_timeout, done);
  static_cast<void>(pending.release());
  if (status != SY_OK) done({status, 0, {}, {}});
}

bool Server::is_blank() const {
  const auto machine = this->machine();
  if (!machine || machine->applied() != 0 || leadership_.ready()) return false;
  bool blank = true; // unless the log has no command
  static_cast<void>(raft_.state([&](const sy_raft_state& state) {
    blank = state.applied_index == 0 || state.snapshot_index != 0; // which is still to be restored
  }));
  return blank;
}

std::optional<bool> Server::has_consul_servers() const {
  const auto machine = this->machine();
  if (!machine) return std::nullopt;
  const auto state = machine->snapshot();
  // No Consul 1.8 has outlived a peering: who answers as one then is an earlier version of ours.
  if (leadership_.leader().here && !peers_.consuls().empty() && !peerings::any(*state)) return true;
  std::vector<std::string> ids;
  const auto status = raft_.state([&](const sy_raft_state& raft) {
    for (const auto& server : std::span{raft.servers, raft.server_count})
      ids.emplace_back(view(server.id));
  });
  if (status != SY_OK) return std::nullopt;
  return std::ranges::any_of(ids, [&](const std::string& id) {
    const auto node = nodes::get_by_id(*state, id);
    return node && is_of_agent(*node);
  });
}

void Server::remove_peer(
    const CallPointer& call, const std::string& id, Terms terms, Router::Here here) {
  const auto done =
      [this, call, terms, here, token = outstanding_.begin()](const RaftOutcome& outcome) {
        if (raft_not_now(outcome.status)) return router_.again(call, terms, here);
        if (outcome.status == SY_OK) return reply_empty(*call);
        call->fail(outcome.error.empty() ? sentence(outcome.status) : outcome.error);
      };
  sy_raft_change change{};
  change.kind = SY_RAFT_REMOVE;
  change.id = to_c(std::string_view{id});
  const auto status = raft_.change(change, config_.apply_timeout, done);
  if (status != SY_OK) done({status, 0, {}, {}});
}

void Server::verify(const CallPointer& call, Terms terms, Router::Here here, Router::Here then) {
  const auto done =
      [this, call, terms, here, then, token = outstanding_.begin()](const RaftOutcome& outcome) {
        if (outcome.status != SY_OK) return router_.again(call, terms, here);
        workers_.post([call, then] { then(call); });
      };
  const auto status = raft_.verify(config_.rpc_hold_timeout, done);
  if (status != SY_OK) done({status, 0, {}, {}});
}

} // namespace switchyard::catalog
