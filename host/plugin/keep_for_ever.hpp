#pragma once

#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace switchyard::host {

/// For what code that stays in memory, or a loop that is stuck, may reach until the process ends:
/// it is never destroyed, nor is it a leak. Any thread.
inline void keep_for_ever(std::shared_ptr<const void> remains) {
  static auto& mutex = *new std::mutex;
  static auto& all = *new std::vector<std::shared_ptr<const void>>;
  const std::lock_guard lock{mutex};
  all.push_back(std::move(remains));
}

} // namespace switchyard::host
