#pragma once

#include <chrono>
#include <condition_variable>
#include <list>
#include <mutex>

namespace switchyard::raft {

/// The threads that are telling callers how their calls have ended. They run code of other plugins,
/// which must not block and may. Any thread.
class Tellings {
public:
  using Clock = std::chrono::steady_clock;

  template <class Tell>
  void run(Tell tell) {
    static_assert(noexcept(tell()));
    std::unique_lock lock{mutex_};
    const auto own = begun_.insert(begun_.end(), Clock::now());
    lock.unlock();
    tell();
    lock.lock();
    begun_.erase(own);
    if (begun_.empty()) ended_.notify_all();
  }

  /// For how long the oldest has been at it; zero when there is none.
  [[nodiscard]] Clock::duration longest() const {
    const std::lock_guard lock{mutex_};
    return begun_.empty() ? Clock::duration{} : Clock::now() - begun_.front();
  }

  /// Returns when there is none; false when there still is one at `limit`.
  [[nodiscard]] bool wait_until(Clock::time_point limit) {
    std::unique_lock lock{mutex_};
    return ended_.wait_until(lock, limit, [this] { return begun_.empty(); });
  }

private:
  mutable std::mutex mutex_;
  std::condition_variable ended_;
  std::list<Clock::time_point> begun_; ///< the oldest first
};

} // namespace switchyard::raft
