// What applications ask for.
#include <switchyard/bytes.hpp>

#include <plugins/raft/driver/node.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <chrono>

namespace switchyard::raft {

sy_status Node::call(Call call) {
  return add_call(std::move(call), false);
}

sy_status Node::add_call(Call call, bool own) {
  {
    const std::lock_guard lock{mutex_};
    if (closed() || (refusing_ && !own)) return SY_CANCELLED;
    const auto id = calls_.add(std::move(call), own);
    if (!id) return SY_LIMIT;
    new_calls_.push_back(*id);
    if (new_calls_.size() > 1) return SY_OK;
  }
  // The caller's loop is awake, and what else it calls in this turn shares the write.
  const auto loop = loops_.current();
  static_cast<void>(loops_.post(loop == SY_NO_LOOP ? kHome : loop, [this] { start_calls(); }));
  return SY_OK;
}

void Node::start_calls() {
  turn([this](Core&, Time time, Effects& effects) {
    for (const auto call : std::exchange(new_calls_, {}))
      start_call(call, time, effects);
  });
}

void Node::start_call(CallId id, Time time, Effects& effects) {
  auto* call = calls_.find(id);
  if (call == nullptr) return;
  const auto ends = [&](sy_status status, const std::string& text) {
    calls_.finish(id, status, 0, text, effects.finished);
  };
  const bool applied = std::holds_alternative<Call::Propose>(call->what) ||
                       std::holds_alternative<Call::Barrier>(call->what);
  if (applied && leader_.role == Role::Leader) {
    if (!machine_error_.empty())
      return ends(SY_RAFT_NOT_NOW, "the leader applies nothing any more: " + machine_error_);
    if (disk_stands_still()) return ends(SY_RAFT_NOT_NOW, kDiskStandsStill); // it would pile up
    // It may have been decided on the state that is about to be replaced.
    if (snapshot_ && applied_ < snapshot_->meta().index && calls_.any<Call::Restore>())
      return ends(SY_RAFT_TRANSFERRING, "a state is being restored");
  }
  if (const auto* propose = std::get_if<Call::Propose>(&call->what)) {
    metrics_.proposals.add();
    // The core's actions point into the command, which stays until the call has ended: after them.
    core_->propose(id, propose->data, propose->extensions, time);
  } else if (std::holds_alternative<Call::Barrier>(call->what)) {
    core_->barrier(id, time);
  } else if (std::holds_alternative<Call::Verify>(call->what)) {
    core_->verify(id, time);
  } else if (const auto* change = std::get_if<ServerChange>(&call->what)) {
    core_->change(id, *change, time);
  } else if (const auto* transfer = std::get_if<Call::Transfer>(&call->what)) {
    core_->transfer(id, transfer->server, time);
  } else if (const auto* restore = std::get_if<Call::Restore>(&call->what)) {
    start_restore(id, *restore, time, effects);
  } else if (core_->halted()) {
    ends(SY_INTERNAL, disk_error_);
  } else if (!machine_) {
    ends(SY_AGAIN, "no state machine is registered whose state could be taken");
  } else if (!machine_error_.empty()) {
    ends(SY_INTERNAL, "nothing is applied any more: " + machine_error_);
  } else {
    snapshot_calls_.push_back(id);
    work_.notify_one();
  }
}

void Node::durable(std::uint64_t index) {
  Effects effects;
  {
    const std::lock_guard lock{mutex_};
    machine_durable_ = std::max(machine_durable_, index);
    if (closed()) return;
    announce_saved();
    act(effects);
  }
  after_turn(effects);
}

std::uint64_t Node::silence() const {
  if (core_->role() == Role::Leader) return 0;
  auto contact = std::max(core_->contradicted_since().value_or(core_->last_contact()), led_until_);
  if (!machine_error_.empty()) contact = std::min(contact, machine_failed_at_);
  if (machine_stands_still()) {
    const auto stands = std::chrono::steady_clock::now() - *applies_since_;
    contact = std::min<Time>(contact, now() - stands);
  }
  if (caller_stands_still()) contact = std::min<Time>(contact, now() - tellings_.longest());
  return static_cast<std::uint64_t>(std::chrono::nanoseconds{now() - contact}.count());
}

sy_status Node::state(sy_raft_tell tell, void* context) {
  sy_raft_state state{};
  raftwire::Configuration members;
  LeaderChanged leader;
  {
    const std::lock_guard lock{mutex_};
    if (!core_) return SY_AGAIN;
    members = core_->configurations().latest();
    leader = leader_;
    state.role = static_cast<sy_raft_role>(core_->role());
    state.term = core_->term();
    state.last_index = core_->log().last_index();
    state.first_index = log_->first_index();
    state.commit_index = core_->commit_index();
    state.applied_index = applied_;
    state.snapshot_index = snapshot_index();
    state.configuration_index = core_->configurations().latest_index();
    state.configuration_committed = state.configuration_index <= state.commit_index ? 1 : 0;
    state.machine = machine_ && machine_placed_ ? 1 : 0;
    state.last_contact = silence();
  }
  std::vector<sy_raft_server> servers;
  for (const auto& server : members.servers) {
    servers.push_back({to_c(server.id), to_c(server.address), server.voter() ? 1U : 0U, 0});
  }
  if (leader.id.empty()) { // old nodes give their address only
    for (const auto& server : members.servers) {
      if (server.address == leader.address) leader.id = server.id;
    }
  }
  state.struct_size = sizeof state;
  state.id = to_c(settings_.core.id);
  state.address = to_c(settings_.core.address);
  state.leader_id = to_c(leader.id);
  state.leader_address = to_c(leader.address);
  state.servers = servers.data();
  state.server_count = servers.size();
  tell(context, &state);
  return SY_OK;
}

std::optional<std::vector<Node::Follower>> Node::followers() {
  constexpr std::uint32_t kTrouble = 3; // failures in a row
  const std::lock_guard lock{mutex_};
  if (!core_ || core_->role() != Role::Leader) return std::nullopt;
  std::vector<Follower> all;
  for (const auto& [id, peer] : core_->peers()) {
    const bool recent = now() - peer.last_contact < settings_.core.heartbeat_timeout;
    const auto* server = core_->configurations().latest().find(id);
    const bool votes = server != nullptr && server->voter();
    const bool known = peer.heard || !recent || !votes || !peer.trouble.empty();
    const auto answers = known ? std::optional{peer.heard && recent} : std::nullopt;
    auto trouble = peer.trouble;
    if (trouble.empty() && peer.heard && peer.heartbeat_failures == 0 && peer.failures >= kTrouble)
      trouble = "heartbeats reach it, but no entries: see its log, and this server's";
    all.push_back({id, peer.match, answers, std::move(trouble), peer.brought.value_or(0)});
  }
  return all;
}

void Node::drain(std::function<void()> then) {
  struct Awaited {
    Node& node;
    sy_raft_done done;
    void* context;
    std::function<void()> then;
  };

  turn([this](Core& core, Time, Effects&) {
    draining_ = true;
    core.abandon_restore();
  });
  std::unique_lock lock{mutex_};
  auto* first = calls_.find_exclusive();
  if (first == nullptr) {
    lock.unlock();
    return leave(std::move(then));
  }
  first->context = new Awaited{*this, first->done, first->context, std::move(then)};
  first->done = [](void* context,
                   sy_status status,
                   std::uint64_t index,
                   sy_bytes result,
                   const sy_error* error) {
    const std::unique_ptr<Awaited> self{static_cast<Awaited*>(context)};
    self->done(self->context, status, index, result, error);
    self->node.drain(std::move(self->then));
  };
}

/// Within its time: the transfer has an end of its own, that of an election.
void Node::leave(std::function<void()> then) {
  struct Leaving {
    std::function<void()> then;
  };

  auto leaving = std::make_unique<Leaving>(Leaving{then});
  Call transfer{
      Call::Transfer{},
      now() + 4 * settings_.core.election_timeout,
      [](void* context, sy_status, std::uint64_t, sy_bytes, const sy_error*) {
        const std::unique_ptr<Leaving> self{static_cast<Leaving*>(context)};
        self->then();
      },
      leaving.get()};
  if (add_call(std::move(transfer), true) == SY_OK) {
    static_cast<void>(leaving.release());
  } else {
    then();
  }
}

} // namespace switchyard::raft
