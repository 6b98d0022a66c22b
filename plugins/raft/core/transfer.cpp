#include <plugins/raft/core/core.hpp>

#include <tuple>

namespace switchyard::raft {

bool Core::answers(const Progress& peer, Time now) const noexcept {
  return peer.heard && peer.heartbeat_failures == 0 &&
         now - peer.last_contact < settings_.heartbeat_timeout;
}

bool Core::has_successor(Time now) const {
  const auto best = peers_.find(successor(now));
  return best != peers_.end() && answers(best->second, now);
}

/// Of the voters that answer the one that has most; of equals the next by name, round and round, so
/// that two which cannot lead do not pass it between them. Empty: there is no other voter.
std::string Core::successor(Time now) const {
  std::string best;
  std::optional<std::tuple<bool, std::uint64_t, bool>> best_rank;
  for (const auto& [id, peer] : peers_) {
    const auto* member = configurations_.latest().find(id);
    if (member == nullptr || !member->voter()) continue;
    const std::tuple rank{answers(peer, now), peer.match, id > settings_.id};
    if (best_rank && rank <= *best_rank) continue;
    best = id;
    best_rank = rank;
  }
  return best;
}

void Core::transfer(CallId call, std::string_view server, Time now) {
  if (!leads_for(call, now)) return; // however many calls wait
  const auto target = server.empty() ? successor(now) : std::string{server};
  const auto* member = configurations_.latest().find(target);
  if (member == nullptr || !member->voter() || target == settings_.id) {
    return finish(call, Outcome::Refused);
  }
  transfer_ = Transfer{call, target, now + settings_.election_timeout, false};
  advance_transfer(now);
}

/// The target of a transfer, once it has everything: else it could not be elected. It gets no
/// heartbeat behind TimeoutNow, which goes the same way: hashicorp/raft takes those on a thread of
/// their own, and one that comes while it writes its new term makes it a follower again. Source:
/// net_transport.go, handleCommand.
bool Core::is_to_stand(std::string_view server, const Progress& peer) const noexcept {
  return transfer_ && transfer_->target == server && peer.match >= log_.last_index();
}

void Core::advance_transfer(Time now) {
  if (role_ != Role::Leader || !transfer_) return;
  if (now >= transfer_->deadline) {
    finish(std::exchange(transfer_, {})->call, Outcome::TimedOut);
    return;
  }
  const auto target = peers_.find(transfer_->target);
  if (transfer_->asked || target == peers_.end()) return;
  if (!is_to_stand(target->first, target->second)) return;
  transfer_->asked = true;
  const raftwire::TimeoutNowRequest message{header()};
  send(
      target->first,
      target->second.address,
      {target->first, ballot_.term, 0, 0, message},
      ballot_write_);
}

} // namespace switchyard::raft
