#pragma once

#include <functional>
#include <mutex>
#include <utility>
#include <vector>

namespace switchyard::host {

/// Passes the end of a drain on, once to each who waits for it, whoever comes first and however
/// late.
class DrainEnd {
public:
  void tell(std::function<void()> done) {
    {
      const std::lock_guard lock{mutex_};
      if (!reached_) {
        waiting_.push_back(std::move(done));
        return;
      }
    }
    done();
  }

  void reach() {
    std::vector<std::function<void()>> told;
    {
      const std::lock_guard lock{mutex_};
      reached_ = true;
      told.swap(waiting_);
    }
    for (const auto& done : told)
      done();
  }

  [[nodiscard]] bool reached() const {
    const std::lock_guard lock{mutex_};
    return reached_;
  }

private:
  mutable std::mutex mutex_;
  bool reached_ = false;
  std::vector<std::function<void()>> waiting_;
};

} // namespace switchyard::host
