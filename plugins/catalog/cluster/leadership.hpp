#pragma once

#include <switchyard/bytes.hpp>
#include <switchyard/raft/consensus.hpp>
#include <switchyard/version.h>

#include <proto/consul/groups.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>

namespace switchyard::catalog {

/// How long ago this server has heard of a leader; 0 with a raft that does not tell.
[[nodiscard]] inline std::chrono::nanoseconds last_contact(const sy_raft_state& state) {
  return std::chrono::nanoseconds{
      SY_HAS(&state, sy_raft_state, last_contact) ? state.last_contact : 0};
}

/// Who leads, as raft last told it; that this server does is also asked. Any thread.
class Leadership {
public:
  explicit Leadership(const RaftConsensus& raft) : raft_{raft} {}

  struct Leader {
    bool here = false;
    std::string address; ///< empty: nobody is known to lead
    std::uint64_t term = 0;
  };

  void told(const sy_raft_leadership& leadership) {
    const std::lock_guard lock{mutex_};
    leader_.here = leadership.role == SY_RAFT_LEADER;
    leader_.term = leadership.term;
    in_doubt_ = false;
    leader_.address = view(leadership.address);
    if (!leader_.address.empty()) ever_ = true;
  }

  /// All that was committed before this server began to lead in `term` is in its state.
  void caught_up(std::uint64_t term) {
    const std::lock_guard lock{mutex_};
    caught_up_ = std::max(caught_up_, term);
  }

  /// The state is closed, or opened: while there is none there is nothing to catch up with.
  void set_open(bool open) {
    const std::lock_guard lock{mutex_};
    caught_up_ = 0;
    closed_ = !open;
  }

  /// This server leads, and its state lacks no write that was acknowledged.
  [[nodiscard]] bool ready() const {
    make_sure();
    {
      const std::lock_guard lock{mutex_};
      if (!closed_) return leader_.here && caught_up_ >= leader_.term;
    }
    bool leads = false; // raft tells only who has a state
    static_cast<void>(
        raft_.state([&](const sy_raft_state& state) { leads = state.role == SY_RAFT_LEADER; }));
    return leads;
  }

  /// This server was told that it leads, and raft would not tell of the end of that: while it is
  /// swapped, the others may elect one of them and write.
  [[nodiscard]] bool in_doubt() const {
    make_sure();
    const std::lock_guard lock{mutex_};
    return in_doubt_;
  }

  [[nodiscard]] bool surely_ready() const { return ready() && !in_doubt(); }

  [[nodiscard]] Leader leader() const {
    const std::lock_guard lock{mutex_};
    return leader_;
  }

  /// Whether somebody is known to lead, and how long ago a leader was heard: what is here may be
  /// that old, and agents hold it against their `max_stale`.
  void describe(consul::QueryMeta& answer) const {
    make_sure();
    {
      const std::lock_guard lock{mutex_};
      answer.known_leader = leader_.here || !leader_.address.empty();
      if (leader_.here && !in_doubt_) return;
    }
    const auto now = Clock::now();
    const auto status =
        raft_.state([&](const sy_raft_state& state) { answer.last_contact = last_contact(state); });
    if (status == SY_OK) {
      heard_ = now - answer.last_contact;
    } else { // raft is being swapped: rather too old than too young
      const auto heard = heard_.load();
      answer.last_contact = Clock::now() - heard;
    }
  }

  /// True once there was a leader: what is here may be old, but is the cluster's.
  [[nodiscard]] bool ever() const {
    const std::lock_guard lock{mutex_};
    return ever_;
  }

  /// The version before this one said ever(). Before the state machine is registered: raft tells
  /// that one some time after the first calls have come, and so it is asked.
  void inherit() {
    Leader now;
    static_cast<void>(raft_.state([&](const sy_raft_state& state) {
      now = {state.role == SY_RAFT_LEADER, std::string{view(state.leader_address)}, state.term};
    }));
    const std::lock_guard lock{mutex_};
    leader_ = std::move(now);
    ever_ = true;
  }

private:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::milliseconds kTakenOnTrust{50}; ///< to ask takes raft's lock

  /// Raft tells between two commands, and one may wait for the disk for any time: a leader asks.
  void make_sure() const {
    const auto now = Clock::now();
    std::uint64_t term = 0;
    {
      const std::lock_guard lock{mutex_};
      if (!leader_.here || now < sure_until_) return;
      term = leader_.term;
    }
    const auto status = raft_.state([&](const sy_raft_state& state) {
      const std::lock_guard lock{mutex_};
      sure_until_ = now + kTakenOnTrust;
      in_doubt_ = false;
      heard_ = now - last_contact(state);
      const auto lost = state.role != SY_RAFT_LEADER || state.term != term;
      if (lost && leader_.here && leader_.term == term) leader_ = {false, {}, term};
    });
    if (status == SY_OK) return;
    const std::lock_guard lock{mutex_};
    in_doubt_ = leader_.here;
  }

  const RaftConsensus& raft_;
  mutable std::mutex mutex_;
  mutable Leader leader_;
  mutable Clock::time_point sure_until_;
  mutable bool in_doubt_ = false; ///< told that it leads, by a raft that cannot be asked
  mutable std::atomic<Clock::time_point> heard_{}; ///< a leader, when raft was last asked
  std::uint64_t caught_up_ = 0;
  bool closed_ = false;
  bool ever_ = false;
};

} // namespace switchyard::catalog
