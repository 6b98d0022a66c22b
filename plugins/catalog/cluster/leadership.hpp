#pragma once

#include <switchyard/bytes.hpp>
#include <switchyard/raft/consensus.h>

#include <proto/consul/groups.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

namespace switchyard::catalog {

/// Who leads, as raft last told it. Any thread.
class Leadership {
public:
  using Clock = std::chrono::steady_clock;

  struct Leader {
    bool here = false;
    std::string address; ///< empty: nobody is known to lead
    std::uint64_t term = 0;
  };

  void told(const sy_raft_leadership& leadership) {
    const std::lock_guard lock{mutex_};
    leader_.here = leadership.role == SY_RAFT_LEADER;
    leader_.term = leadership.term;
    leader_.address = view(leadership.address);
    if (!leader_.address.empty()) {
      ever_ = true;
      lost_.reset();
    } else if (!lost_) {
      lost_ = Clock::now();
    }
  }

  /// All that was committed before this server began to lead in `term` is in its state.
  void caught_up(std::uint64_t term) {
    const std::lock_guard lock{mutex_};
    caught_up_ = std::max(caught_up_, term);
  }

  /// The state is closed, or opened: while there is none there is nothing to catch up with.
  void set_open(bool open) {
    const std::lock_guard lock{mutex_};
    caught_up_ = open ? 0 : UINT64_MAX;
  }

  /// This server leads, and its state lacks no write that was acknowledged.
  [[nodiscard]] bool ready() const {
    const std::lock_guard lock{mutex_};
    return leader_.here && caught_up_ >= leader_.term;
  }

  [[nodiscard]] Leader leader() const {
    const std::lock_guard lock{mutex_};
    return leader_;
  }

  /// Whether somebody is known to lead, or since when not: what is here is that old at least.
  void describe(consul::QueryMeta& answer) const {
    const std::lock_guard lock{mutex_};
    answer.known_leader = leader_.here || !leader_.address.empty();
    answer.last_contact = lost_ ? Clock::now() - *lost_ : Clock::duration::zero();
  }

  /// True once there was a leader: what is here may be old, but is the cluster's.
  [[nodiscard]] bool ever() const {
    const std::lock_guard lock{mutex_};
    return ever_;
  }

private:
  mutable std::mutex mutex_;
  Leader leader_;
  std::uint64_t caught_up_ = 0;
  bool ever_ = false;
  std::optional<Clock::time_point> lost_;
};

} // namespace switchyard::catalog
