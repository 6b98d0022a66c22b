#pragma once

#include <switchyard/workers.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>

namespace switchyard::catalog {

/// When a leader has deletions forgotten: after `ttl` at the earliest, and before twice of it.
/// Until then whoever waits for a change below a prefix sees that the index has grown. Any thread.
class TombstoneTimer {
public:
  /// How far the log is applied here.
  using Applied = std::function<std::uint64_t()>;

  /// Forgets what was deleted up to `index`, by the log. On one of the threads of `workers`.
  using Reap = std::function<void(std::uint64_t index)>;

  /// `workers` outlives this.
  TombstoneTimer(Workers& workers, std::chrono::nanoseconds ttl, Applied applied, Reap reap)
      : workers_{workers}, ttl_{ttl}, applied_{std::move(applied)}, reap_{std::move(reap)} {}

  void start() {
    const std::lock_guard lock{mutex_};
    leads_ = true;
    begin();
  }

  void stop() {
    const std::lock_guard lock{mutex_};
    leads_ = false;
    workers_.cancel(alarm_);
  }

private:
  void begin() {
    workers_.cancel(alarm_);
    alarm_ = workers_.at(Workers::Clock::now() + ttl_, [this, index = applied_()] {
      if (const std::lock_guard lock{mutex_}; leads_) begin(); // first: reap_ may throw
      reap_(index);
    });
  }

  Workers& workers_;
  const std::chrono::nanoseconds ttl_;
  const Applied applied_;
  const Reap reap_;
  std::mutex mutex_;
  bool leads_ = false;
  Workers::Alarm alarm_;
};

} // namespace switchyard::catalog
