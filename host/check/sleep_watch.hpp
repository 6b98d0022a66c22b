#pragma once

#include <sys/types.h>

#include <atomic>
#include <cstddef>
#include <map>
#include <optional>
#include <string_view>
#include <thread>
#include <vector>

namespace switchyard::host {

/// Looks every few milliseconds, from a thread of its own, whether a loop of these processes sleeps
/// in a system call other than its reactor's. One that waits for a processor does not sleep, so a
/// busy machine is not held against it.
class SleepWatch {
public:
  explicit SleepWatch(const std::vector<pid_t>& processes);
  ~SleepWatch();
  SleepWatch(const SleepWatch&) = delete;
  SleepWatch& operator=(const SleepWatch&) = delete;

  /// Ends the watch. What was waited for most often, "a lock or a condition", if loops have slept
  /// at most looks and for half a second at least.
  [[nodiscard]] std::optional<std::string_view> end();

private:
  std::size_t looks_ = 0;
  std::map<std::string_view, std::size_t> sleeps_; ///< looks, by what was waited for
  std::atomic<bool> ended_{false};
  std::thread thread_;
};

} // namespace switchyard::host
