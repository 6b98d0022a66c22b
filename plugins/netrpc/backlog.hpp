#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>

namespace switchyard::netrpc {

/// The answers that a loop has and has not put out. One write may end thousands of blocking
/// queries, and other threads make their answers faster than any network takes them: they would
/// fill the memory, and the turns of a loop through which raft's heartbeats come too. Any thread.
class Backlog {
public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::ptrdiff_t kBytesMax = 16 << 20;
  static constexpr std::size_t kSmallAnswer = 4096;
  static constexpr std::chrono::nanoseconds kPauseOfAByte{30};
  static constexpr std::chrono::nanoseconds kPauseMax = std::chrono::milliseconds{50};
  static constexpr std::chrono::nanoseconds kStandstill = std::chrono::milliseconds{100};

  void add(std::ptrdiff_t bytes) noexcept { bytes_.fetch_add(bytes, std::memory_order_relaxed); }

  /// The loop has been asked to take answers; it has come to take them.
  void asked(Clock::time_point now) noexcept { asked_ = now; }

  void came() noexcept { asked_ = Clock::time_point::max(); }

  /// For how long who has just given an answer of `size` bytes is to rest. Not until there is room,
  /// which a peer that never reads would decide; and not at all for a loop that stands still, for
  /// that may be waiting for a lock of the one who answers.
  [[nodiscard]] std::chrono::nanoseconds pause(std::size_t size, Clock::time_point now) const {
    if (size <= kSmallAnswer || bytes_ <= kBytesMax || asked_.load() < now - kStandstill) return {};
    return std::min(kPauseOfAByte * static_cast<std::ptrdiff_t>(size), kPauseMax);
  }

private:
  std::atomic<std::ptrdiff_t> bytes_ = 0;
  std::atomic<Clock::time_point> asked_ = Clock::time_point::max();
};

} // namespace switchyard::netrpc
