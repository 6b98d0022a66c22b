#include <plugins/raft/driver/node.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <future>
#include <random>
#include <tuple>

namespace switchyard::raft {
namespace {

/// Nothing has been written here but perhaps the first term, in which nobody is elected: to found a
/// cluster was begun and did not come to its end.
bool is_blank(const TermRuns& log, const Ballot& ballot) {
  return log.last_index() == 0 && ballot.term <= 1 && ballot.candidate.empty();
}

} // namespace

Node::Node(const Host& host, const Metrics& metrics, NodeSettings settings, Network& network)
    : host_{host},
      loops_{host},
      metrics_{metrics},
      settings_{std::move(settings)},
      network_{network},
      deliveries_(loops_.count()),
      flush_posted_(loops_.count()),
      calls_{settings_.core.calls_max},
      timer_{loops_, &Node::timer_fired, this} {}

Node::~Node() {
  BOOST_ASSERT(!core_);
}

Time Node::now() const noexcept {
  return Time{loops_.now()};
}

raftwire::Header Node::header() const noexcept {
  return {
      raftwire::kProtocolVersion,
      settings_.core.header_form,
      settings_.core.id,
      settings_.core.address};
}

void Node::begin(const raftwire::Configuration& founders) {
  const auto open = [&] {
    auto stored = open_directory();
    if (founders.servers.empty() || !is_blank(stored.durable.log, stored.durable.ballot))
      return stored;
    configure(std::move(stored), settings_.data_dir, settings_.log, 1, founders); // on each alike
    return open_directory();
  };
  begin(open_locked(open), [&] {
    if (founders.servers.size() <= 1 || core_->configurations().latest().servers.size() != 1)
      return;
    host_.log(
        SY_LOG_WARN,
        "config.bootstrap names several founders, but the data directory has a cluster of one "
        "already, which stays: \"switchyard cluster add\" takes empty servers in");
  });
  if (std::exchange(led_, false)) campaign(); // it has let go, and nobody could go on
}

/// Takes the directory, by the lock `handed` and its `token` unless that is -1, and opens it.
/// Without the mutex: loops would wait for the disk.
Stored Node::open_locked(const std::function<Stored()>& open, int handed, std::uint64_t token) {
  if (lock_) {
    lock_->claim();
    return open();
  }
  auto taken = handed < 0 ? DirectoryLock{settings_.data_dir}
                          : DirectoryLock{settings_.data_dir, handed, token};
  std::unique_lock lock{mutex_};
  lock_.emplace(std::move(taken));
  lock.unlock();
  try {
    return open();
  } catch (const std::exception&) {
    lock.lock();
    lock_.reset();
    throw;
  }
}

Stored Node::open_directory() const {
  return open_stored(host_, settings_.data_dir, *lock_, settings_.log);
}

/// `prepare` is the first to see the core, under the mutex.
void Node::begin(Stored stored, const std::function<void()>& prepare) {
  std::random_device seed;
  auto random = [engine = std::mt19937_64{std::uint64_t{seed()} << 32 | seed()}]() mutable {
    return engine();
  };
  {
    const std::lock_guard lock{mutex_};
    disk_ = std::move(stored.disk);
    known_snapshot_ = snapshot_ = std::move(stored.snapshot);
    ballots_.emplace(std::move(stored.ballots));
    log_ = std::move(stored.log);
    core_ = std::make_unique<Core>(settings_.core, std::move(stored.durable), *log_, random, now());
    apply_to_ = core_->commit_index();
    applied_ = core_->snapshot().index;
    machine_placed_ = false;
    prepare();
    warn_of_address();
    ending_ = refusing_ = quiet_ = false;
    cancelled_ = false;
    wanted_ = begun_ = 0;
    disk_error_.clear();
    snapshot_tried_ = 0;
    armed_for_ = Time::max();
    home_posted_ = false;
  }
  try {
    files_.start(host_, "raft-files", 1);
    snapshots_.start(host_, "raft-snapshot", 1);
    for (auto& thread : threads_)
      thread = Thread{host_, "raft", [this] { work(); }};
  } catch (const std::exception&) {
    let_go();
    throw;
  }
  wake_home();
}

/// Not a refusal: a server that moves is first started at its new address.
void Node::warn_of_address() const {
  const auto& own = settings_.core;
  const auto& members = core_->configurations().latest();
  const auto* known = members.find(own.id);
  if (known == nullptr) return warn_of_name(members);
  if (known->address == own.address) return;
  host_.log(
      SY_LOG_WARN,
      "the cluster knows this server at " + known->address + ", but while it leads it names " +
          own.address + ": correct address, or \"switchyard cluster add " + own.id + ' ' +
          own.address + (known->voter() ? "" : " --nonvoter") + " --yes\"");
}

/// Nor is this: a server that was emptied may come under a new name before the old one is removed.
void Node::warn_of_name(const raftwire::Configuration& members) const {
  const auto& own = settings_.core;
  const auto there = std::ranges::find(members.servers, own.address, &raftwire::Server::address);
  if (there == members.servers.end()) return;
  const std::string or_else = members.servers.size() == 1
                                  ? ", or \"switchyard cluster recover\""
                                  : "; if it was emptied since, \"switchyard cluster remove " +
                                        there->id + "\", empty it again and add it";
  host_.log(
      SY_LOG_WARN,
      "this server is no member: the cluster knows " + own.address + " as " + there->id +
          ", and node is " + own.id + ". If it was only renamed, put the name back" + or_else);
}

void Node::work() {
  std::unique_lock lock{mutex_};
  for (;;) {
    work_.wait(lock, [this] { return ending_ || write_due() || machine_due(); });
    if (ending_) return;
    if (write_due()) {
      write_batch(lock);
    } else {
      machine_runs_ = true;
      run_machine(lock);
      machine_runs_ = false;
      if (quiet_) progress_.notify_all();
    }
  }
}

void Node::end() {
  let_go();
  const std::lock_guard lock{mutex_};
  lock_.reset();
}

void Node::let_go() {
  Effects effects;
  {
    const std::lock_guard lock{mutex_};
    if (!core_) return;
    if (quiet_) overwritten_ = UINT64_MAX; // another version may apply what is there now
    ending_ = true;
    cancelled_ = true;
    for (auto& [request, receipt] : receipts_)
      receipt->cancelled = true;
    calls_.finish_all(
        SY_CANCELLED,
        quiet_ ? "this version of raft is being replaced; whether it happens after all is unknown"
               : "raft is stopping",
        effects.finished);
    new_calls_.clear();
    snapshot_calls_.clear();
    captured_for_.clear();
    work_.notify_all();
  }
  tell_callers(effects);
  for (auto& thread : threads_)
    thread.join();
  snapshots_.drop();
  files_.drop();
  if (restored_by_) restored_by_->restored(false);
  // What has come whole and was not installed: whoever opens the directory would begin with it.
  std::unique_lock lock{mutex_};
  const auto receipts = std::exchange(receipts_, {});
  lock.unlock();
  for (const auto& [_, receipt] : receipts)
    if (receipt->file) remove_received(receipt->meta);

  lock.lock();
  if (leader_.role == Role::Leader) metrics_.leader.add(-1);
  leader_ = {};
  requests_.clear();
  to_restore_.clear();
  restored_ = installing_ = 0;
  restored_by_.reset();
  displaced_.clear();
  outdated_snapshot_.clear();
  install_written_ = taking_snapshot_ = false;
  outgoing_.clear();
  for (auto& deliveries : deliveries_)
    deliveries.clear();
  ballot_to_write_.reset();
  unannounced_.reset();
  overtaken_ = 0;
  leadership_.reset();
  core_.reset();
  ballots_.reset();
  disk_.reset();
  const std::tuple files{std::move(log_), std::move(snapshot_), std::move(known_snapshot_)};
  lock.unlock(); // as in close_later()
}

/// Those of a core that has gone: the next one would be told of their end, and numbers its own as
/// it did.
void Node::forget_requests() {
  const auto done = std::make_shared<std::promise<void>>();
  auto forgotten = done->get_future();
  const auto refused = loops_.post(kHome, [this, done] {
    network_.forget();
    done->set_value();
  });
  if (!refused) forgotten.wait();
}

void Node::receive(std::vector<Incoming> requests) {
  metrics_.requests.add(static_cast<double>(requests.size()));
  turn([&](Core& core, Time time, Effects&) {
    for (auto& incoming : requests) {
      const auto id = ++last_request_;
      requests_.emplace(id, Origin{std::move(incoming.from), incoming.slot});
      core.receive(id, incoming.request, time);
    }
  });
}

void Node::answered(const std::vector<Outcoming>& answers) {
  turn([&](Core& core, Time time, Effects&) {
    for (const auto& one : answers) {
      if (one.closed) {
        core.closed(one.send, time);
      } else if (one.failed) {
        core.failed(one.send, time, one.error);
      } else {
        core.answered(one.send, one.answer, one.error, time);
      }
    }
  });
}

void Node::receive_snapshot(std::uint64_t request, Bytes bytes, std::function<void()> then) {
  std::shared_ptr<Receipt> receipt;
  {
    const std::lock_guard lock{mutex_};
    const auto at = receipts_.find(request);
    if (at != receipts_.end()) receipt = at->second;
  }
  files_.post([receipt, data = std::move(bytes), done = std::move(then)] {
    if (receipt && receipt->writer && !receipt->failed && !receipt->cancelled) {
      if (const auto written = receipt->writer->write(data); !written) {
        receipt->failed = written.error();
      }
    }
    done();
  });
}

void Node::end_snapshot(std::uint64_t request, bool whole) {
  files_.post([this, request, whole] {
    std::shared_ptr<Receipt> receipt;
    {
      const std::lock_guard lock{mutex_};
      const auto at = receipts_.find(request);
      if (at == receipts_.end() || closed()) return;
      receipt = at->second;
    }
    std::string error;
    if (receipt->cancelled) {
      error = "another snapshot has come";
    } else if (!whole) {
      error = "short read";
    } else if (receipt->writer && !receipt->failed) {
      if (const auto done = receipt->writer->finish(*disk_); !done) receipt->failed = done.error();
    }
    if (error.empty() && receipt->failed) error = receipt->failed.message();
    const auto name = snapshot_name(receipt->meta, SnapshotOrigin::Received);
    if (error.empty() && receipt->writer) {
      auto file = SnapshotFile::open(*disk_, name);
      if (file && *file) {
        receipt->file = std::move(*file);
      } else {
        error = file ? "not written whole" : file.error().message();
      }
    }
    turn([&](Core& core, Time time, Effects& effects) {
      if (error.empty() && receipt->cancelled) error = "another snapshot has come";
      if (!receipts_.contains(request)) return; // it was dropped meanwhile
      if (error.empty()) {
        receipt->whole = true;
        to_restore_.push_back(request);
        work_.notify_one();
      } else {
        if (receipt->failed && !receipt->call)
          snapshot_error_ = "a snapshot cannot be received: " + error;
        receipts_.erase(request);
        refuse_state(*receipt, SY_INVALID, error, effects);
        core.snapshot_failed(request, error, time);
      }
    });
    if (receipt->failed) host_.log(SY_LOG_ERROR, "a snapshot cannot be received: " + error);
    if (!error.empty() && receipt->writer) remove_received(receipt->meta);
  });
}

/// One that came to nothing, unless the same has come, or comes, in a file of the same name.
/// [files, or when it has ended]
void Node::remove_received(const SnapshotMeta& meta) {
  const auto name = snapshot_name(meta, SnapshotOrigin::Received);
  {
    const std::lock_guard lock{mutex_};
    const auto same = [&](const auto& receipt) {
      return snapshot_name(receipt.second->meta, SnapshotOrigin::Received) == name;
    };
    if (std::ranges::any_of(receipts_, same) || (snapshot_ && snapshot_->name() == name)) return;
  }
  static_cast<void>(disk_->remove(name));
}

std::shared_ptr<const SnapshotFile> Node::snapshot_of(const SnapshotMeta& meta) {
  const std::lock_guard lock{mutex_};
  if (!known_snapshot_ || known_snapshot_->meta() != meta) return nullptr;
  return known_snapshot_;
}

void Node::cannot_read(const SnapshotMeta& meta) {
  turn([&](Core&, Time, Effects&) {
    if (std::exchange(unreadable_, meta) == meta) return;
    announce_saved(); // there may be a later one already
    mend_untried_ = true;
    work_.notify_one();
  });
}

std::uint64_t Node::snapshot_index() const {
  return snapshot_ ? snapshot_->meta().index : 0;
}

bool Node::snapshot_is_unreadable() const {
  return snapshot_ && unreadable_ == snapshot_->meta();
}

void Node::bind(const std::shared_ptr<const Machine>& machine) {
  exchange({}, machine);
}

void Node::unbind(sy_registration* registration) {
  exchange(std::span{&registration, 1}, nullptr);
}

void Node::exchange(
    std::span<sy_registration* const> gone, const std::shared_ptr<const Machine>& come) {
  const std::lock_guard lock{mutex_};
  const bool leaves = machine_ && std::ranges::find(gone, machine_->registration()) != gone.end();
  if (machine_ && !leaves && come) {
    throw Failure{
        SY_EXISTS,
        "another state machine is registered already: remove its plugin, and try again once that "
        "has drained"};
  }
  if (!leaves && !come) return;
  if (leaves) machine_->unbound();
  if (leaves && come && !closed()) {
    if (auto machine = Machine::held(machine_)) displaced_.push_back(std::move(machine));
  }
  machine_seen_ = now();
  machine_ = come;
  machine_placed_ = false;
  machine_error_ = std::exchange(inherited_error_, {});
  machine_durable_ = 0;
  work_.notify_one();
}

void Node::forget_machine_error() {
  const std::lock_guard lock{mutex_};
  machine_error_.clear();
}

void Node::bootstrap(const raftwire::Configuration& founders) {
  const auto& own = settings_.core;
  const auto* self = founders.find(own.id);
  if (!founders.valid() || self == nullptr || self->address != own.address) {
    throw Failure{
        SY_INVALID,
        "the first servers need names and addresses of their own, one of them a vote, and this "
        "server among them as " +
            own.id + " at " + own.address};
  }
  {
    const std::lock_guard lock{mutex_};
    if (!core_) throw Failure{SY_AGAIN, "the plugin is not active"};
    if (core_->halted()) throw Failure{SY_INTERNAL, disk_error_};
    if (!is_blank(core_->log(), core_->ballot())) {
      throw Failure{
          SY_EXISTS,
          "this server has a log, or has taken part in an election: it belongs to a cluster "
          "already. To make it one of its own, see recover"};
    }
  }
  let_go();
  forget_requests();
  forget_machine_error();
  try {
    begin(founders);
  } catch (const std::exception&) {
    begin_again();
    throw;
  }
}

/// As it was before something that has come to nothing, so that it can be asked again.
void Node::begin_again() {
  try {
    begin({});
  } catch (const std::exception& failure) {
    const std::lock_guard lock{mutex_};
    disk_error_ =
        std::string{"this server takes no part until it is started again: "} + failure.what();
  }
}

/// An entry in a new term, as a leader of that term would have made it: this server alone. Nobody
/// else can have been elected in that term by it, and it is the only one that is asked from now on.
void Node::recover() {
  raftwire::Configuration alone;
  alone.servers.push_back({raftwire::Suffrage::Voter, settings_.core.id, settings_.core.address});
  {
    const std::lock_guard lock{mutex_};
    if (!core_) throw Failure{SY_AGAIN, "the plugin is not active"};
    if (core_->halted()) throw Failure{SY_INTERNAL, disk_error_}; // it hears no leader
    if (core_->role() == Role::Leader) {
      throw Failure{SY_INVALID, "this server leads its cluster: there is nothing to recover"};
    }
    if (!leader_.address.empty()) {
      throw Failure{
          SY_INVALID,
          "this server follows " + leader_.address +
              ", and there would be two clusters: stop that one first if it is to be left behind"};
    }
    if (core_->log().last_index() == 0) {
      throw Failure{SY_INVALID, "this server has nothing that could be recovered; see bootstrap"};
    }
  }
  let_go();
  forget_requests();
  forget_machine_error();
  try {
    auto stored = open_directory();
    const auto term = stored.durable.ballot.term + 1;
    configure(std::move(stored), settings_.data_dir, settings_.log, term, alone);
    begin({});
  } catch (const std::exception&) {
    begin_again();
    throw;
  }
}

void Node::health() {
  check_directory();
  const std::lock_guard lock{mutex_};
  if (!disk_error_.empty()) throw Failure{SY_INTERNAL, disk_error_};
  if (disk_stands_still()) throw Failure{SY_TIMED_OUT, kDiskStandsStill};
  if (machine_stands_still()) {
    throw Failure{
        SY_TIMED_OUT,
        "the state machine has not returned from a batch for three io_timeout, and nothing is "
        "applied meanwhile: if it hangs, roll its plugin back and restart the server"};
  }
  if (caller_stands_still()) {
    throw Failure{
        SY_TIMED_OUT,
        "another plugin has not returned from being told the end of a call for three io_timeout, "
        "and commands may wait for it: if it hangs, roll that plugin back and restart the server"};
  }
  if (!machine_error_.empty())
    throw Failure{SY_INTERNAL, "nothing more is applied: " + machine_error_};
  if (!snapshot_error_.empty()) throw Failure{SY_INTERNAL, snapshot_error_};
  if (snapshot_is_unreadable()) throw Failure{SY_INTERNAL, kSnapshotUnreadable};
  if (core_ && core_->role() != Role::Leader && core_->contradicted_since()) {
    throw Failure{
        SY_INTERNAL,
        "the leader contradicts what is committed here, so this state is not the cluster's: remove "
        "this server, empty its data directories, and add it again"};
  }
}

} // namespace switchyard::raft
