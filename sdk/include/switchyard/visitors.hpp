#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <thread>

namespace switchyard {

/// Counts the threads of other plugins that are inside of a function of a provider without a lease.
/// One may be on its way out of the answer to a call when that call has ended already, and nothing
/// else says that the provider's code is in use: its stop() waits for them. Any thread.
class Visitors {
public:
  /// While it lives, the thread is inside. Outlived by the counter, not by the call.
  class Inside {
  public:
    explicit Inside(Visitors& visitors) noexcept : visitors_{visitors} {
      visitors_.inside_.fetch_add(1, std::memory_order_relaxed);
    }

    ~Inside() { visitors_.inside_.fetch_sub(1, std::memory_order_release); }

    Inside(const Inside&) = delete;
    Inside& operator=(const Inside&) = delete;

  private:
    Visitors& visitors_;
  };

  /// For when all calls have ended; false when one is still inside at `limit`. It polls: they are
  /// on their way out, and to wake anybody they would have to stay longer.
  [[nodiscard]] bool have_left(std::chrono::steady_clock::time_point limit) const {
    while (inside_.load(std::memory_order_acquire) != 0) {
      if (std::chrono::steady_clock::now() >= limit) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
    return true;
  }

private:
  std::atomic<std::size_t> inside_ = 0;
};

} // namespace switchyard
