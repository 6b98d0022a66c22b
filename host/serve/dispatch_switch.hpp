#pragma once

#include <host/plugin/dispatch.hpp>

#include <atomic>
#include <memory>
#include <utility>
#include <vector>

namespace switchyard::host {

/// The one pointer by which all loops find where connections go. A flip stores it and waits for
/// nobody; a loop loads it and writes nothing (read-copy-update: a turn of every loop is the grace
/// period).
class DispatchSwitch {
public:
  DispatchSwitch() { set(std::make_shared<const Dispatch>()); }

  /// On a loop; valid until that turn of it ends.
  [[nodiscard]] const Dispatch& current() const noexcept {
    return *current_.load(std::memory_order_acquire);
  }

  /// From now on. A loop in the middle of a turn may still use one of before. Main thread.
  void set(std::shared_ptr<const Dispatch> next) {
    held_.push_back(std::move(next));
    current_.store(held_.back().get(), std::memory_order_release);
  }

  /// Every loop has had a turn since the last set(): those of before are let go. Main thread.
  void settled() { held_.erase(held_.begin(), held_.end() - 1); }

private:
  std::atomic<const Dispatch*> current_;
  std::vector<std::shared_ptr<const Dispatch>> held_; ///< the last one is current
};

} // namespace switchyard::host
