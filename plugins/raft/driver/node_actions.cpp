// What the core says is to be done: noted under the lock, done without it.
#include <plugins/raft/driver/node.hpp>

#include <algorithm>

namespace switchyard::raft {

void Node::act(Effects& effects) {
  for (auto actions = core_->take_actions(); !actions.empty(); actions = core_->take_actions()) {
    for (auto& action : actions) {
      std::visit([&](auto& one) { carry_out(one, effects); }, action);
    }
  }
  effects.wakes = int{write_due()} + int{machine_due()};
}

void Node::carry_out(SaveBallot& action, Effects&) {
  ballot_to_write_ = action.ballot;
  wanted_ = action.write;
}

void Node::carry_out(Append& action, Effects&) {
  const auto from = action.entries.front().index;
  if (from <= log_->last_index()) {
    log_->truncate(from);
    if (from <= applied_) machine_placed_ = false; // place_machine() will refuse it
    if (!machine_placed_) overwritten_ = std::min(overwritten_, from);
  }
  for (const auto& entry : action.entries)
    log_->append(entry);
  snapshot_error_.clear();
  wanted_ = action.write;
}

void Node::carry_out(InstallSnapshot& action, Effects&) {
  if (!action.keeps_log) log_->reset(action.meta.index + 1);
  if (snapshot_) outdated_snapshot_ = snapshot_->name();
  snapshot_ = receipts_.at(action.request)->file;
  close_later(std::exchange(known_snapshot_, snapshot_));
  installing_ = action.request;
  install_written_ = false;
  snapshot_error_.clear();
  wanted_ = action.write;
  metrics_.snapshots_received.add();
}

void Node::carry_out(Compact& action, Effects&) {
  log_->compact(action.index);
}

void Node::carry_out(Apply& action, Effects&) {
  apply_to_ = action.index;
}

void Node::deliver(Delivery delivery) {
  const auto loop = delivery.to->loop();
  deliveries_[loop].push_back(std::move(delivery));
}

void Node::carry_out(Answer& action, Effects&) {
  const auto found = requests_.find(action.request);
  if (found == requests_.end()) return;
  const auto origin = std::move(found->second);
  requests_.erase(found);
  deliver({origin.from, origin.slot, encode(action)});
}

/// The newest is what counts: its sender leads, and the one before it may have gone. One that is
/// here whole is not received again: its file would be written anew while it is read.
void Node::carry_out(ReceiveSnapshot& action, Effects&) {
  const auto& origin = requests_.at(action.request);
  for (const auto& [_, receipt] : receipts_) {
    if (receipt->whole && receipt->meta.index == action.meta.index &&
        receipt->meta.term == action.meta.term) {
      return core_->snapshot_failed(action.request, "it is being restored already", now());
    }
  }
  for (auto& [request, receipt] : receipts_) {
    if (request != restored_ && request != installing_) receipt->cancelled = true;
  }
  auto receipt = std::make_shared<Receipt>();
  receipt->meta = action.meta;
  receipts_[action.request] = receipt;
  // What is committed here already would be dropped after all.
  if (action.meta.index > core_->commit_index()) {
    files_.post([this, receipt] { begin_file(*receipt); });
  }
  deliver({origin.from, origin.slot, {}, action.request});
}

void Node::carry_out(DropSnapshot& action, Effects&) {
  const auto receipt = receipts_.extract(action.request);
  if (receipt.empty() || !receipt.mapped()->file) return;
  files_.post([this, meta = receipt.mapped()->meta] { remove_received(meta); });
}

/// Encodes what is in memory; of the rest, says where it lies. Nothing: it cannot be sent.
void Node::gather(const Replicate& message, Outgoing& into) {
  std::vector<raftwire::Entry> entries;
  entries.reserve(message.count);
  const auto first = message.previous_index + 1;
  if (message.count > 0 &&
      (first < log_->first_index() || first + message.count - 1 > log_->last_index())) {
    return;
  }
  for (std::uint32_t i = 0; i < message.count; ++i) {
    const auto entry = log_->recent(first + i);
    if (!entry) break;
    entries.push_back(*entry);
  }
  if (entries.size() == message.count) {
    into.bytes = encode_entries(message, header(), settings_.core.address, std::move(entries));
    return;
  }
  const auto rest = std::make_shared<std::vector<StoredEntry>>();
  for (auto index = first; index < first + message.count; ++index) {
    if (const auto entry = log_->recent(index)) {
      rest->push_back(StoredEntry::copy_of(*entry));
    } else {
      into.places.push_back(log_->place(index));
    }
  }
  into.rest = rest;
}

void Node::carry_out(Send& action, Effects&) {
  Outgoing out{action.id, std::move(action.address), {}, {}, {}};
  if (const auto* entries = std::get_if<Replicate>(&action.message)) {
    gather(*entries, out);
  } else if (!std::holds_alternative<SendSnapshot>(action.message)) {
    out.bytes = encode(action.message, header(), settings_.core.address);
  }
  out.message = std::move(action.message);
  outgoing_.push_back(std::move(out));
}

void Node::carry_out(CallDone& action, Effects& effects) {
  // Or the state machine would read it to its end in vain, and not hear meanwhile who leads.
  for (const auto& [request, receipt] : receipts_) {
    if (receipt->call == action.call && request != restored_ && request != installing_)
      receipt->cancelled = true;
  }
  auto& finished = effects.finished;
  const auto* call = calls_.find(action.call);
  if (call == nullptr) return; // its time was over
  const auto end = [&](sy_status status, const char* text) {
    calls_.finish(action.call, status, 0, text, finished);
  };
  switch (action.outcome) {
  case Outcome::Committed:
    if (std::holds_alternative<ServerChange>(call->what) ||
        std::holds_alternative<Call::Transfer>(call->what) ||
        (machine_placed_ && action.index <= applied_)) {
      return calls_.finish(action.call, SY_OK, action.index, {}, finished);
    }
    calls_.await(action.call, action.index);
    if (!machine_error_.empty()) calls_.not_restored(machine_error_, finished);
    return;
  case Outcome::NotLeader:
    if (!disk_error_.empty()) return end(SY_INTERNAL, disk_error_.c_str());
    return end(
        SY_RAFT_NOT_LEADER,
        leader_.address.empty()
            ? "this server does not lead, and no leader is known"
            : ("this server does not lead; " + leader_.address + " does").c_str());
  case Outcome::Transferring:
    return end(
        SY_RAFT_TRANSFERRING,
        "leadership is being handed over, or a state restored; try again soon");
  case Outcome::Busy: return end(SY_LIMIT, "too many calls wait for the cluster");
  case Outcome::TooEarly:
    return end(
        SY_RAFT_NOT_NOW,
        "the servers have changed meanwhile, or an earlier change is not committed yet");
  case Outcome::Refused:
    return end(SY_INVALID, "no such voter, or the change leaves no valid configuration");
  case Outcome::LeadershipLost:
    return end(
        SY_RAFT_UNKNOWN, "leadership was lost before it was certain; it may or may not happen");
  case Outcome::TimedOut: return end(SY_TIMED_OUT, "the other server did not take over");
  }
}

void Node::carry_out(LeaderChanged& action, Effects&) {
  const bool led = leader_.role == Role::Leader;
  const bool leads = action.role == Role::Leader;
  if (led != leads) metrics_.leader.add(leads ? 1 : -1);
  if (leads && !led) metrics_.elections.add();
  if (led && !leads) led_until_ = now();
  if (leads != led || action.address != leader_.address) {
    const auto who = leads                    ? std::string{"this server leads"}
                     : action.address.empty() ? std::string{"no leader is known"}
                                              : "another server leads address=" + action.address;
    host_.log(SY_LOG_INFO, who + " term=" + std::to_string(action.term));
  }
  leader_ = action;
  leadership_ = std::move(action);
  give_way();
}

void Node::carry_out(Violation& action, Effects& effects) {
  metrics_.violations.add();
  effects.violations.push_back(std::move(action.text));
}

} // namespace switchyard::raft
