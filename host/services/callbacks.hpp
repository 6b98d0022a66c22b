#pragma once

#include <switchyard/host.h>

#include <host/services/quiescence.hpp>

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>

namespace switchyard::host {

/// What runs inside of sy_interfaces.call_back, into whichever consumer. Any thread.
class Callbacks {
public:
  void run(sy_callback callback, void* context) noexcept {
    auto& running = running_[next_];
    ++running;
    callback(context);
    quiescence_.give_back(running);
  }

  /// Waits for those that run now, at most until `deadline`.
  [[nodiscard]] bool have_returned(std::chrono::steady_clock::time_point deadline) {
    const auto empties = [&](std::size_t half) {
      std::unique_lock lock{quiescence_.mutex};
      next_ = 1 - half;
      return quiescence_.wait_until(lock, deadline, [&] { return running_[half] == 0; });
    };
    return empties(1) && empties(0);
  }

private:
  /// A single count might never be 0 under load: new ones go to the one that is not waited for.
  std::array<std::atomic<std::size_t>, 2> running_{};
  std::atomic<std::size_t> next_ = 0;
  Quiescence quiescence_;
};

} // namespace switchyard::host
