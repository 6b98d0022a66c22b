// A state of the application's in the place of what the log has made, as hashicorp/raft has it: the
// leader takes a snapshot that stands for more than the log, and so does everybody after it. A
// leader that is lost with it, before anybody else has it, contradicts the next one.
#include <plugins/raft/core/core.hpp>

#include <algorithm>

namespace switchyard::raft {

std::optional<SnapshotMeta>
Core::restore(CallId call, RequestId request, std::uint64_t above, Time now) {
  if (!accepts(call, now)) return std::nullopt;
  const auto& members = configurations_.committed();
  if (configurations_.latest_index() != members.index || commit_ < start_index_) {
    finish(call, Outcome::TooEarly);
    return std::nullopt;
  }
  restore_ = Restore{call, request};
  const SnapshotMeta meta{
      std::max(log_.last_index(), above) + 1, ballot_.term, members.configuration, members.index};
  incoming_.insert_or_assign(request, IncomingSnapshot{ballot_.term, meta});
  return meta;
}

bool Core::restores(RequestId request) const noexcept {
  return restore_ && restore_->request == request;
}

/// What comes of it after all is dropped: it is of no term.
void Core::end_restore(Outcome outcome) {
  const auto restore = std::exchange(restore_, {});
  if (!restore) return;
  if (const auto found = incoming_.find(restore->request); found != incoming_.end()) {
    found->second.term = 0;
  }
  finish(restore->call, outcome);
}

/// The call ends with the first entry behind the state, which only those can have that have that.
void Core::state_taken(const SnapshotMeta& meta, Time now) {
  const auto [call, request] = *std::exchange(restore_, {});
  for (const auto& lost : std::exchange(calls_, {}))
    finish(lost.call, Outcome::LeadershipLost);
  install(request, meta);
  start_index_ = meta.index + 1;
  // The entry that would have told them has gone, and nothing behind it is theirs.
  std::erase_if(peers_, [](const auto& each) { return each.second.leaving_at != 0; });
  for (auto& [id, peer] : peers_) {
    if (peer.mode == Progress::Mode::Snapshot) continue; // the next one follows
    ++peer.epoch;
    peer.in_flight = 0;
    peer.mode = Progress::Mode::Probe;
    peer.next = meta.index;
    peer.retry_at = now;
  }
  append_call(call, raftwire::EntryType::Noop, {}, {});
  replicate_all(now);
}

} // namespace switchyard::raft
