// Calling the state machine.
#include <switchyard/bytes.hpp>
#include <switchyard/interfaces.hpp>

#include <plugins/raft/driver/foreign_mark.hpp>
#include <plugins/raft/driver/node.hpp>

#include <boost/assert.hpp>

namespace switchyard::raft {
namespace {

constexpr std::size_t kBatchEntries = 512;
constexpr std::size_t kBatchBytes = 4U << 20;
constexpr unsigned kDoublingsMax = 16;

/// An entry of the log: looked up under the lock, read without it.
class Read {
public:
  Read(const Log& log, std::uint64_t index) {
    if (const auto entry = log.recent(index)) {
      stored_ = StoredEntry::copy_of(*entry);
    } else {
      place_ = log.place(index);
    }
  }

  [[nodiscard]] std::size_t size() const { return stored_ ? stored_->bytes.size() : place_.size; }

  /// Blocks. Its views hold as long as this does. Fails as LogPlace::read() does.
  [[nodiscard]] boost::system::result<raftwire::Entry> entry() {
    if (!stored_) {
      auto stored = place_.read();
      if (!stored) return stored.error();
      stored_ = std::move(*stored);
    }
    return stored_->entry;
  }

private:
  std::optional<StoredEntry> stored_; ///< in memory
  LogPlace place_;                    ///< or on the disk
};

/// A swap of raft hands the failure over; only another state machine begins without it.
std::string cannot_be_read(const std::string& what, boost::system::error_code error) {
  return what + " cannot be read: " + error.message() +
         "; it is tried again after a swap of the state machine's plugin, or a restart";
}

} // namespace

bool Node::machine_due() const {
  if (machine_runs_ || quiet_) return false;
  return !displaced_.empty() || (restored_ == 0 ? !to_restore_.empty() : install_written_) ||
         (restored_by_ && core_->halted()) ||
         (machine_ != nullptr && !machine_error_.empty() &&
          (leadership_ || !snapshot_calls_.empty())) ||
         (machine_usable() && !machine_placed_ && installed()) ||
         (machine_usable() && machine_placed_ &&
          (leadership_ ||
           ((!snapshot_calls_.empty() || can_mend_snapshot()) && !taking_snapshot_ &&
            restored_ == 0) ||
           (installed() && applied_ < apply_to_)));
}

bool Node::can_mend_snapshot() const {
  return mend_untried_ && snapshot_is_unreadable() && applied_ > unreadable_->index;
}

/// The next thing that is due.
void Node::run_machine(std::unique_lock<std::mutex>& lock) {
  if (!displaced_.empty()) {
    auto displaced = std::exchange(displaced_, {});
    lock.unlock();
    for (const auto& machine : displaced)
      machine->placed(false);
    displaced.clear();
    lock.lock();
    return;
  }
  // What the disk has not taken will never be in the log's place.
  if (restored_by_ && core_->halted() && !install_written_) {
    const auto machine = std::exchange(restored_by_, nullptr);
    lock.unlock();
    machine->restored(false);
    lock.lock();
    return;
  }
  if (restored_ != 0 && install_written_) {
    const auto machine = std::exchange(restored_by_, nullptr);
    const auto index = receipts_.at(restored_)->meta.index;
    receipts_.erase(std::exchange(restored_, 0));
    if (machine != nullptr && machine == machine_) {
      lock.unlock();
      machine->restored(true);
      const auto has = machine->applied();
      if (has > index) ForeignMark{*disk_, *has}.make(); // or the next start would go on from there
      lock.lock();
      if (machine != machine_) return;
      machine_has(has, index);
      Effects effects;
      calls_.passed(applied_, effects.finished);
      if (!machine_error_.empty()) calls_.not_restored(machine_error_, effects.finished);
      tell_ended(effects, lock);
    } else {
      machine_placed_ = false; // it takes the file when its turn comes
      if (machine != nullptr) {
        lock.unlock();
        machine->restored(false);
        lock.lock();
      }
    }
    return;
  }
  if (!to_restore_.empty() && restored_ == 0) {
    const bool own = receipts_.at(to_restore_.front())->call.has_value();
    if (own && machine_usable() && machine_placed_ && installed() && applied_ < apply_to_) {
      apply_some(lock); // first, as somebody here waits for the results
    } else {
      restore_received(lock);
    }
    return;
  }
  if (!machine_error_.empty()) { // it answers on, and has to know who leads
    refuse_snapshot_calls(lock);
    tell_leadership(lock);
    return;
  }
  if (!machine_placed_ && !place_machine(lock)) {
    Effects effects;
    if (!machine_error_.empty()) calls_.not_restored(machine_error_, effects.finished);
    return tell_ended(effects, lock);
  }
  tell_leadership(lock);
  if (!machine_placed_) return; // another one has come meanwhile
  if (installed() && applied_ < apply_to_) apply_some(lock);
  maybe_take_snapshot(lock);
}

/// Brings a state machine that has come to where the log can go on from.
bool Node::place_machine(std::unique_lock<std::mutex>& lock) {
  const auto machine = Machine::held(machine_);
  const auto snapshot = snapshot_;
  if (!machine) return machine_ = nullptr, false; // it is about to be unbound
  lock.unlock();
  auto at = machine->applied();
  std::string error;
  auto status = at ? SY_OK : SY_REVOKED;
  bool restored = false;
  const auto cancelled = [this] { return cancelled_.load(); };
  if (at && snapshot && *at < snapshot->meta().index) {
    if (*at != 0 && lacks_no_command(*at, snapshot->meta().index)) {
      at = snapshot->meta().index; // to restore would take as long as the state is large
    } else if ((status = machine->restore(snapshot, cancelled, error)) == SY_OK) {
      machine->restored(true);
      restored = true;
      at = machine->applied();
    }
  }
  const ForeignMark foreign{*disk_, at.value_or(0)};
  if (restored && at > snapshot->meta().index) foreign.make();
  const auto marked = foreign.is_there();
  lock.lock();
  if (machine_ != machine || ending_ || quiet_) return false; // overwritten_ may be handed over
  if (status == SY_CANCELLED) return false; // for a hand-over that has come to nothing
  if (status == SY_REVOKED || !at) {
    if (at)
      host_.log(SY_LOG_WARN, "nothing is applied until another state machine comes: " + error);
    machine_ = nullptr; // it is about to be unbound
    return false;
  }
  if (status != SY_OK) {
    machine_failed("the snapshot cannot be restored: " + error);
    return false;
  }
  if (restored && *at != snapshot->meta().index) {
    machine_has(at, snapshot->meta().index);
    return false;
  }
  if (!marked) {
    machine_failed(cannot_be_read(settings_.data_dir, marked.error()));
    return false;
  }
  const bool overwritten = *at >= overwritten_ && !(snapshot && *at == snapshot->meta().index);
  if (const auto last = core_->log().last_index(); *marked || overwritten || *at > last) {
    lock.unlock();
    foreign.make();
    lock.lock();
    if (machine_ != machine) return false;
    machine_failed(
        "the state machine has applied " + std::to_string(*at) +
        (*at > last ? ", but the log ends at " + std::to_string(last)
                    : ", which has been replaced, or was once beyond the end of the log (" +
                          foreign.name() + " says so)") +
        ": this is not the log it was made from. Where no other server has the state, this may be "
        "its only copy: save a stale backup, move its directory and raft's aside, start with "
        "bootstrap = true, and restore it. Else stop the server, empty the state machine's "
        "directory (the catalog's data_dir), and start it again");
    return false;
  }
  leadership_ = leader_;
  applied_ = *at;
  applied_bytes_ = log_->bytes(snapshot_index() + 1, applied_);
  machine_placed_ = true;
  overwritten_ = UINT64_MAX;
  Effects effects;
  calls_.passed(applied_, effects.finished);
  lock.unlock();
  foreign.remove_all();
  machine->placed(true);
  lock.lock();
  tell_ended(effects, lock);
  return machine_ == machine && machine_placed_ && !ending_;
}

/// Whether a state of this log that has `applied` is what `last` would make it: a state machine is
/// given commands only. False where the log cannot tell. Without the lock; blocks.
bool Node::lacks_no_command(std::uint64_t applied, std::uint64_t last) {
  for (auto index = applied + 1; index <= last; ++index) {
    std::unique_lock lock{mutex_};
    if (applied >= overwritten_ || index < log_->first_index() || index > log_->last_index())
      return false;
    Read read{*log_, index};
    lock.unlock();
    const auto entry = read.entry();
    if (!entry || entry->type == raftwire::EntryType::Command) return false;
  }
  const auto marked = ForeignMark{*disk_, applied}.is_there();
  return marked && !*marked;
}

void Node::tell_callers(const Effects& effects) {
  if (effects.finished.empty()) return;
  tellings_.run([&]() noexcept {
    call_back(host_, [&] {
      for (const auto& finished : effects.finished)
        finished.tell();
    });
  });
}

/// What has ended, without the lock meanwhile.
void Node::tell_ended(const Effects& effects, std::unique_lock<std::mutex>& lock) {
  if (effects.finished.empty()) return;
  if (refusing_) progress_.notify_all();
  lock.unlock();
  tell_callers(effects);
  lock.lock();
}

void Node::machine_failed(std::string text) {
  machine_error_ = std::move(text);
  // The state is no younger for another version that has got no further.
  if (!failed_behind_ || applied_ > *failed_behind_) {
    failed_behind_ = applied_;
    machine_failed_at_ = now();
  }
  host_.log(SY_LOG_ERROR, "nothing more is applied: " + machine_error_);
  give_way();
}

bool Node::machine_stands_still() const {
  return applies_since_ &&
         std::chrono::steady_clock::now() - *applies_since_ > settings_.apply_limit;
}

/// It may keep the thread that applies, or the one that writes.
bool Node::caller_stands_still() const {
  return tellings_.longest() > settings_.apply_limit;
}

/// A leader that applies nothing lets every command time out: another one is to lead, if there is
/// one. Not at once again, in case that no server can apply.
void Node::give_way() {
  constexpr int kElections = 10;
  constexpr int kElectionsToReturn = 3; // of a state machine that is only being replaced
  const auto time = now();
  if (machine_ || !machine_seen_) machine_seen_ = time; // its plugin may never come up
  const auto machine_left =
      time > *machine_seen_ + kElectionsToReturn * settings_.core.election_timeout;
  const auto applies_nothing = !machine_error_.empty() || machine_left || machine_stands_still() ||
                               caller_stands_still() || disk_stands_still();
  if (!applies_nothing || leader_.role != Role::Leader || time < gives_way_after_) return;
  if (!core_ || !core_->has_successor(time)) return; // or its one try would go to a dead one
  gives_way_after_ = time + kElections * settings_.core.election_timeout;
  static_cast<void>(loops_.post(kHome, [this] { leave([] {}); })); // which waits for no disk
}

void Node::tell_leadership(std::unique_lock<std::mutex>& lock) {
  if (!leadership_) return;
  const auto change = *std::exchange(leadership_, {});
  auto machine = Machine::held(machine_);
  lock.unlock();
  if (machine) machine->tell(change);
  machine.reset();
  lock.lock();
  if (refusing_) progress_.notify_all();
}

/// It was told to keep what it has restored up to `restored`, and cannot say that it did not.
void Node::machine_has(std::optional<std::uint64_t> applied, std::uint64_t restored) {
  if (applied && *applied < restored) {
    return machine_failed(
        "the state machine has not kept the snapshot that it restored: its disk may be full. Make "
        "room, and swap its plugin or restart");
  }
  if (applied && *applied > restored) { // commands up to there would be passed over
    return machine_failed(
        "the state machine says that it has applied " + std::to_string(*applied) +
        " after it has restored a snapshot of entry " + std::to_string(restored) +
        ": that is a fault of its plugin");
  }
  // Also where that is less than before: after a restart a persistent one is ahead of what is known
  // to be committed, and a leader's snapshot may take it back.
  applied_ = applied.value_or(restored);
  applied_bytes_ = 0;
}

void Node::apply_some(std::unique_lock<std::mutex>& lock) {
  std::vector<Read> reads;
  std::size_t bytes = 0;
  const auto last = std::min<std::uint64_t>(apply_to_, applied_ + kBatchEntries);
  const auto first = applied_ + 1;
  if (first < log_->first_index()) {
    if (snapshot_ && applied_ < snapshot_->meta().index) { // of the one before: it has what is gone
      machine_placed_ = false;
      return;
    }
    return machine_failed("entry " + std::to_string(first) + " is not in the log any more");
  }
  reads.reserve(last - applied_);
  for (auto index = first; index <= last && bytes < kBatchBytes; ++index)
    bytes += reads.emplace_back(*log_, index).size();
  const auto machine = Machine::held(machine_);
  if (!machine) {
    machine_ = nullptr; // it is about to be unbound
    return;
  }
  applies_since_ = std::chrono::steady_clock::now();
  lock.unlock();

  std::string error;
  std::vector<sy_raft_entry> commands;
  std::vector<std::string> results;
  commands.reserve(reads.size());
  for (std::size_t i = 0; i < reads.size(); ++i) {
    const auto read = reads[i].entry();
    if (!read) {
      error = cannot_be_read("entry " + std::to_string(first + i), read.error());
      break;
    }
    const auto& entry = *read;
    if (entry.type != raftwire::EntryType::Command) continue;
    commands.push_back(
        {entry.index,
         entry.term,
         {entry.data.data(), entry.data.size()},
         {entry.extensions.data(), entry.extensions.size()}});
  }
  auto status = error.empty() ? SY_OK : SY_INTERNAL;
  if (status == SY_OK && !commands.empty()) {
    status = machine->apply(commands, cancelled_, results, error);
    if (status != SY_CANCELLED) metrics_.applied.add(static_cast<double>(commands.size()));
  }

  Effects effects;
  effects.finished.reserve(commands.size());
  lock.lock();
  applies_since_.reset();
  if (status == SY_CANCELLED) return; // whoever comes next begins at the same entry
  if (status == SY_OK && machine_ == machine) {
    calls_.passed(applied_, effects.finished); // by a snapshot: they have no results here
    for (std::size_t i = 0; i < commands.size(); ++i) {
      if (calls_.awaits(commands[i].index)) {
        calls_.applied(commands[i].index, std::move(results[i]), effects.finished);
      }
    }
    applied_ += reads.size();
    applied_bytes_ += log_->bytes(first, applied_);
    calls_.passed(applied_, effects.finished);
  } else if (status == SY_OK) { // replaced meanwhile: its results hold, the next one begins where
                                // it says
    for (std::size_t i = 0; i < commands.size(); ++i)
      calls_.answered(commands[i].index, std::move(results[i]), effects.finished);
  } else if (machine_ == machine && status != SY_REVOKED) {
    machine_failed(std::move(error));
  } else if (machine_ == machine) {
    machine_ = nullptr; // it is about to be unbound
  }
  tell_ended(effects, lock);
}

/// A snapshot has come whole: the state machine takes it beside its state, and the core says which
/// of the two it is to be.
void Node::restore_received(std::unique_lock<std::mutex>& lock) {
  const auto request = to_restore_.front();
  to_restore_.erase(to_restore_.begin());
  const auto receipt = receipts_.at(request);
  auto machine = machine_error_.empty() && machine_placed_ ? Machine::held(machine_) : nullptr;
  const bool useful = receipt->file != nullptr;
  lock.unlock();
  std::string error;
  auto status = SY_OK;
  const auto cancelled = [&] { return receipt->cancelled || cancelled_; };
  if (useful && machine) status = machine->restore(receipt->file, cancelled, error);
  if (receipt->call && (!machine || status == SY_REVOKED)) { // the log stays what it is
    status = SY_AGAIN;
    machine = nullptr;
    error = "the state machine has left before it had read the state";
  } else if (status == SY_REVOKED) { // it leaves: the next one takes the file
    status = SY_OK;
    machine = nullptr;
  }
  lock.lock();
  if (ending_ || quiet_ || (status == SY_CANCELLED && !receipt->cancelled)) {
    to_restore_.insert(to_restore_.begin(), request);
    lock.unlock();
    if (useful && machine && status == SY_OK) machine->restored(false);
    lock.lock();
    return;
  }

  Effects effects;
  if (status == SY_OK) {
    core_->snapshot_ready(request, now());
    act(effects);
    if (receipts_.contains(request)) { // and not dropped
      restored_ = request;
      if (useful) restored_by_ = machine;
    }
  } else {
    if (!receipt->cancelled && !receipt->call) {
      snapshot_error_ = "a snapshot cannot be restored: " + error;
      host_.log(SY_LOG_ERROR, snapshot_error_);
    }
    files_.post([this, meta = receipt->meta] { remove_received(meta); });
    receipts_.erase(request);
    refuse_state(*receipt, status == SY_AGAIN ? SY_AGAIN : SY_INVALID, error, effects);
    core_->snapshot_failed(request, "failed to restore snapshot: " + error, now());
    act(effects);
  }
  const bool dropped = restored_ == 0;
  lock.unlock();
  if (dropped && useful && machine && status == SY_OK) machine->restored(false);
  after_turn(effects);
  lock.lock();
}

/// Bytes of the log after which a snapshot is taken, and that are kept behind one. No less than the
/// latest has: to write snapshots then costs no more than the log does, and to send what is kept no
/// more than a snapshot. Source: Ongaro, "Consensus: Bridging Theory and Practice", 5.1.2.
std::uint64_t Node::log_allowance() const {
  return std::max(settings_.snapshot_bytes, snapshot_ ? snapshot_->size() : 0);
}

bool Node::log_calls_for_snapshot() const {
  const auto last = std::max(snapshot_index(), snapshot_tried_);
  // Twice as far each time, or durable() of a slow state machine would never reach the latest.
  const auto doublings = std::min(overtaken_, kDoublingsMax);
  return applied_ >= last + (settings_.snapshot_threshold << doublings) ||
         applied_bytes_ >> doublings >= log_allowance();
}

void Node::maybe_take_snapshot(std::unique_lock<std::mutex>& lock) {
  const bool asked = !snapshot_calls_.empty();
  // The core may not know yet of the latest.
  const auto have = snapshot_index();
  // One that has failed may have part of a batch in its state, behind applied_.
  if (taking_snapshot_ || restored_ != 0 || !machine_usable() || !machine_placed_) return;
  if (can_mend_snapshot()) {
    mend_untried_ = false;
  } else if (!asked && !log_calls_for_snapshot()) {
    return;
  }

  Effects effects;
  const auto point = applied_ > have ? core_->snapshot_point(applied_) : std::nullopt;
  if (!point && applied_ < apply_to_) return; // behind the next batch, which is due
  if (!point) {
    for (const auto call : std::exchange(snapshot_calls_, {})) {
      if (have == applied_ && snapshot_is_unreadable()) {
        calls_.finish(call, SY_RAFT_NOT_NOW, 0, kSnapshotUnreadable, effects.finished);
      } else if (have == applied_ && have != 0) {
        calls_.finish(call, SY_OK, have, {}, effects.finished);
      } else {
        calls_.finish(
            call,
            SY_RAFT_NOT_NOW,
            0,
            "the state machine is not yet where a snapshot can be taken: try again soon",
            effects.finished);
      }
    }
    return tell_ended(effects, lock);
  }
  auto machine = Machine::held(machine_);
  if (!machine) {
    machine_ = nullptr; // it is about to be unbound
    return;
  }
  taking_snapshot_ = true;
  captured_for_ = std::exchange(snapshot_calls_, {});
  snapshot_tried_ = applied_;
  applied_bytes_ = 0;
  lock.unlock();
  std::string error;
  const Captured captured{*point, machine->applied().value_or(point->index)};
  std::shared_ptr<Machine::View> view = machine->capture(error);
  if (view == nullptr) {
    snapshot_taken(captured, nullptr, error);
  } else {
    snapshots_.post([this, machine, view = std::move(view), captured]() mutable {
      const auto& meta = captured.meta;
      std::string why;
      std::shared_ptr<const SnapshotFile> file;
      auto writer = SnapshotWriter::create(*disk_, meta, SnapshotOrigin::Taken);
      const auto written = writer ? view->write(*writer, cancelled_, why) : SY_INTERNAL;
      // Its swap is not to wait for the disk.
      view.reset();
      machine.reset();
      if (!writer) {
        why = writer.error().message();
      } else if (written == SY_OK) {
        const auto done = writer->finish(*disk_);
        auto opened =
            done ? SnapshotFile::open(*disk_, snapshot_name(meta, SnapshotOrigin::Taken))
                 : boost::system::result<std::shared_ptr<const SnapshotFile>>{done.error()};
        if (opened) {
          file = std::move(*opened);
        } else {
          why = opened.error().message();
        }
      }
      if (!file) {
        static_cast<void>(disk_->remove(snapshot_name(meta, SnapshotOrigin::Taken)));
      }
      if (written == SY_REVOKED || written == SY_CANCELLED) why.clear();
      snapshot_taken(captured, std::move(file), why);
    });
  }
  lock.lock();
}

void Node::refuse_snapshot_calls(std::unique_lock<std::mutex>& lock) {
  Effects effects;
  const auto why = "nothing is applied any more: " + machine_error_;
  for (const auto call : std::exchange(snapshot_calls_, {}))
    calls_.finish(call, SY_INTERNAL, 0, why, effects.finished);
  tell_ended(effects, lock);
}

/// Without a file `error` says why; empty: it or raft was to be replaced, and it is tried again.
void Node::snapshot_taken(
    const Captured& captured, std::shared_ptr<const SnapshotFile> file, const std::string& error) {
  const auto& meta = captured.meta;
  Effects effects;
  {
    const std::lock_guard lock{mutex_};
    taking_snapshot_ = false;
    work_.notify_one();
    if (quiet_) progress_.notify_all();
    if (!file && error.empty()) snapshot_tried_ = 0;
    if (closed()) return;
    const auto calls = std::exchange(captured_for_, {});
    if (!file && error.empty()) {
      for (const auto call : calls)
        calls_.finish(
            call, SY_AGAIN, 0, "the state machine or raft was to be replaced", effects.finished);
    } else if (!file) {
      host_.log(SY_LOG_ERROR, "no snapshot could be taken: " + error);
      for (const auto call : calls)
        calls_.finish(
            call, SY_INTERNAL, 0, "no snapshot could be taken: " + error, effects.finished);
    } else {
      metrics_.snapshots_taken.add();
      auto outdated = file;
      if (!snapshot_ || snapshot_->meta().index < meta.index) {
        outdated = std::exchange(snapshot_, file);
        if (std::exchange(unannounced_, captured)) ++overtaken_;
        announce_saved();
      }
      if (outdated) {
        files_.post(
            [this, old = std::move(outdated)] { static_cast<void>(disk_->remove(old->name())); });
      }
      for (const auto call : calls)
        calls_.finish(call, SY_OK, meta.index, {}, effects.finished);
    }
    act(effects);
  }
  after_turn(effects);
}

/// No command is cut from the log that the state machine would lack after a crash. But a snapshot
/// that others cannot be sent does not wait: the next command may never come.
void Node::announce_saved() {
  if (!unannounced_) return;
  const auto behind =
      machine_ && machine_->persistent() && machine_durable_ < unannounced_->last_command;
  if (behind && !(known_snapshot_ && unreadable_ == known_snapshot_->meta())) return;
  overtaken_ = 0;
  close_later(std::exchange(known_snapshot_, snapshot_));
  core_->snapshot_saved(std::exchange(unannounced_, {})->meta, entries_to_keep(), now());
}

/// Bytes do not count against a follower that answers: under large writes the log would be cut anew
/// each time that it has taken a snapshot.
std::uint64_t Node::entries_to_keep() const {
  auto kept = log_->fitting_at_end(settings_.trailing_entries, log_allowance());
  for (const auto& [id, peer] : core_->peers()) {
    if (peer.heard && peer.heartbeat_failures == 0)
      kept = std::max(kept, core_->log().last_index() - peer.match);
  }
  return std::min(kept, settings_.trailing_entries);
}

} // namespace switchyard::raft
