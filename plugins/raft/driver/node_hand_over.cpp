// From one version of the plugin to the next, over the same directory.
#include <plugins/raft/driver/node.hpp>

#include <algorithm>
#include <array>
#include <future>

namespace switchyard::raft {
namespace {

/// How long calls other than commands and the transfer of the leadership may take, besides a third
/// of an election: the host has a limit of its own for the pause, of 1 s.
constexpr std::chrono::milliseconds kAsideLimit{500};

/// Who asks again so soon after a refusal means it.
constexpr std::chrono::minutes kInsisting{1};

[[noreturn]] void refuse(const std::string& what) {
  throw Failure{SY_INVALID, "the data directory is not what was handed over: " + what};
}

std::string text(const Ballot& ballot) {
  return "term " + std::to_string(ballot.term) +
         (ballot.candidate.empty() ? "" : " with a vote for " + ballot.candidate);
}

void refuse_unless_handed(const Durable& found, const HandOver& handed) {
  if (found.ballot != handed.ballot) refuse(text(found.ballot) + ", not " + text(handed.ballot));
  const auto& log = found.log;
  if (log.last_index() != handed.last_index || log.last_term() != handed.last_term) {
    refuse(
        "its log ends with entry " + std::to_string(log.last_index()) + " of term " +
        std::to_string(log.last_term()) + ", not with " + std::to_string(handed.last_index) +
        " of " + std::to_string(handed.last_term));
  }
  if (found.snapshot.index < handed.snapshot_index)
    refuse("its snapshot is older than entry " + std::to_string(handed.snapshot_index));
}

} // namespace

/// Throws Failure when it is slow. One that fails is not: that a swap may mend.
void Node::try_disk() {
  const auto tried = std::make_shared<std::promise<void>>();
  const auto ended = tried->get_future();
  const bool posted = files_.post([this, tried] {
    const std::array<std::byte, 1> any{};
    if (const auto file = disk_->open("lock"); file && (*file)->write(0, any))
      static_cast<void>((*file)->sync());
    tried->set_value();
  });
  if (posted && ended.wait_for(settings_.sync_limit) == std::future_status::timeout) {
    throw Failure{
        SY_TIMED_OUT,
        "the disk of " + settings_.data_dir +
            " is slow or busy, and no version might open it in time: try again later"};
  }
}

/// Who has proposed one would not learn what has become of it. Throws Failure when they take too
/// long, and takes calls again; but not twice in a row, for a version that is slow has to be
/// replaceable.
void Node::wait_for_commands(std::unique_lock<std::mutex>& lock) {
  if (now() < gives_commands_up_until_) return;
  const auto over = [this] { return !calls_.any<Call::Propose>() || !machine_usable(); };
  if (progress_.wait_for(lock, settings_.commands_limit, over)) return;
  refusing_ = false;
  gives_commands_up_until_ = now() + kInsisting;
  throw Failure{
      SY_BUSY,
      "commands are still under way, whose outcome nobody would know: try later, or again within a "
      "minute to give them up"};
}

/// Calls that wait come first: what they ask for is then certain to be done, and known to be. Those
/// that are no commands and the transfer together take no more than a third of an election.
void Node::step_aside() {
  check_directory(); // or nobody could go on, this version neither
  try_disk();
  std::unique_lock lock{mutex_};
  if (!core_ || ending_) throw Failure{SY_AGAIN, "the plugin is not active"};
  if (core_->halted()) throw Failure{SY_INTERNAL, disk_error_};
  // Were another server elected in the pause, this one would be alone with that state.
  if (calls_.any<Call::Restore>()) {
    throw Failure{
        SY_BUSY, "a state is being restored: try again once a majority of the servers has it"};
  }
  refusing_ = true;
  wait_for_commands(lock);
  const auto begun = std::chrono::steady_clock::now();
  const auto limit = std::min<Duration>(settings_.core.election_timeout / 3, kAsideLimit);
  progress_.wait_until(lock, begun + limit / 2, [this] { return calls_.empty(); });
  lock.unlock();
  const auto left = std::make_shared<bool>(false);
  leave([this, left] {
    const std::lock_guard told{mutex_};
    *left = true;
    progress_.notify_all();
  });
  lock.lock();
  // The state machine is told nothing in the pause, and would answer as the leader's meanwhile.
  progress_.wait_until(lock, begun + limit, [&] {
    return *left && !(leadership_ && machine_usable() && machine_placed_);
  });
}

HandOver Node::quiet() {
  std::unique_lock lock{mutex_};
  quiet_ = true;
  cancelled_ = true;
  const auto limit = std::chrono::steady_clock::now() + settings_.quiet_limit;
  const bool written = progress_.wait_until(lock, limit, [this] {
    return core_->halted() || (!writing_ && begun_ == wanted_ && !log_->has_batch());
  });
  if (core_->halted()) throw Failure{SY_INTERNAL, disk_error_};
  if (!written) throw Failure{SY_TIMED_OUT, "the disk is slow: what is to be written still waits"};
  // Among them this server's vote for who is to lead in its place, before connections are closed.
  for (std::uint32_t loop = 0; loop < deliveries_.size(); ++loop) {
    if (!deliveries_[loop].empty())
      static_cast<void>(loops_.post(loop, [this, loop] { flush(loop); }));
  }
  // let_go() would wait for it as long as it takes, and there is no way back from there.
  const bool idle =
      progress_.wait_until(lock, limit, [this] { return !machine_runs_ && !taking_snapshot_; });
  const bool machine_runs = machine_runs_; // also while it tells who has proposed
  lock.unlock();                           // who is told may call again
  if (!tellings_.wait_until(limit)) {
    throw Failure{
        SY_BUSY,
        "another plugin has not returned from being told the end of a call: try again when it has"};
  }
  if (!idle) {
    throw Failure{
        SY_BUSY,
        machine_runs ? "a call of the state machine has not returned: try again when it has"
                     : "a snapshot is still being written: try again when it is"};
  }
  lock.lock();
  led_ = core_->role() == Role::Leader;
  return {
      settings_.core.id,
      core_->ballot(),
      core_->log().last_index(),
      core_->log().last_term(),
      core_->snapshot().index,
      core_->commit_index(),
      led_,
      machine_error_,
      silence(),
      overwritten_,
      led_ ? "" : leader_.id,
      led_ ? "" : leader_.address,
      lock_->token()};
}

void Node::hush() {
  const std::lock_guard lock{mutex_};
  refusing_ = quiet_ = true;
}

/// Of what was coming in: its end may have been told when nobody listened.
void Node::drop_receipts(Core& core, Time time, Effects& effects) {
  constexpr const char* kWhy = "this server was to be replaced; send it again";
  for (auto at = receipts_.begin(); at != receipts_.end();) {
    const auto [request, receipt] = *at;
    if (receipt->whole) {
      ++at;
      continue;
    }
    at = receipts_.erase(at);
    receipt->cancelled = true;
    if (receipt->call) calls_.finish(*receipt->call, SY_AGAIN, 0, kWhy, effects.finished);
    core.snapshot_failed(request, kWhy, time);
    files_.post([this, meta = receipt->meta] { remove_received(meta); });
  }
}

void Node::go_on() {
  {
    const std::lock_guard lock{mutex_};
    refusing_ = quiet_ = home_posted_ = false;
    cancelled_ = false;
    work_.notify_one();
  }
  turn([this](Core& core, Time time, Effects& effects) {
    outgoing_.clear();
    core.failed_all(time);
    drop_receipts(core, time, effects);
    if (taking_snapshot_) return;
    for (const auto call : std::exchange(captured_for_, {})) // it was written when nobody listened
      calls_.finish(call, SY_AGAIN, 0, "this server was to be replaced", effects.finished);
  });
  home_turn();
}

void Node::take_over(const HandOver& handed, int lock) {
  if (handed.id != settings_.core.id)
    refuse("it is of server " + handed.id + ", and this one is " + settings_.core.id);
  const auto open = [&] {
    auto stored = open_directory();
    refuse_unless_handed(stored.durable, handed);
    stored.durable.commit_index = std::min(handed.commit_index, handed.last_index);
    return stored;
  };
  begin(open_locked(open, lock, handed.fencing_token), [&] {
    (machine_ ? machine_error_ : inherited_error_) = handed.machine_error;
    const auto uptime = static_cast<std::uint64_t>(now().time_since_epoch().count());
    machine_failed_at_ = now() - std::chrono::nanoseconds{std::min(handed.silence, uptime)};
    core_->inherit_last_contact(machine_failed_at_);
    core_->inherit_leader(handed.leader_id, handed.leader_address);
    overwritten_ = handed.overwritten;
    led_ = handed.leads;
  });
  if (std::exchange(led_, false)) return campaign();
  turn([](Core&, Time, Effects&) {}); // which makes its leader known
}

void Node::campaign() {
  turn([](Core& core, Time time, Effects&) { core.campaign(time); });
}

} // namespace switchyard::raft
