#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog {

/// Keys that nobody may lock for a while, as the session that had them was ended: each server keeps
/// its own, and the leader asks. The next version of the plugin is given them, and so is the next
/// start. Any thread.
class LockDelays {
public:
  using Clock = std::chrono::steady_clock;

  void add(const std::string& key, std::chrono::nanoseconds delay, Clock::time_point now) {
    const std::lock_guard lock{mutex_};
    ends_[key] = now + delay;
    if (ends_.size() < swept_at_) return;
    std::erase_if(ends_, [now](const auto& end) { return end.second <= now; });
    swept_at_ = std::max(kSweptMin, 2 * ends_.size()); // a session may have many thousands of keys
  }

  [[nodiscard]] bool has(std::string_view key, Clock::time_point now) const {
    const std::lock_guard lock{mutex_};
    const auto found = ends_.find(key);
    return found != ends_.end() && found->second > now;
  }

  /// What is left of each delay, for load() in another version: a map of the keys to nanoseconds,
  /// in msgpack. Of more keys than are ever locked together, some are left out.
  [[nodiscard]] std::vector<std::byte> save(Clock::time_point now) const;

  /// Adds what save() has written; what cannot be read is left out.
  void load(std::span<const std::byte> saved, Clock::time_point now);

  /// save() for the next start, in `directory`. False when it cannot be written.
  [[nodiscard]] bool keep_in(const std::string& directory, Clock::time_point now) const;

  /// load() of that, if it is there; it is removed. The time in between does not count. False
  /// when it could not be read.
  [[nodiscard]] bool take_from(const std::string& directory, Clock::time_point now);

private:
  static constexpr std::size_t kSweptMin = 64;

  mutable std::mutex mutex_;
  std::map<std::string, Clock::time_point, std::less<>> ends_;
  std::size_t swept_at_ = kSweptMin; ///< so many: those that are over go
};

} // namespace switchyard::catalog
