#pragma once

#include <boost/smart_ptr/intrusive_ptr.hpp>

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <mutex>

namespace switchyard::catalog {

/// Counts what others still have to answer: their answers come to code that has to be there then.
/// Any thread.
class Outstanding {
public:
  /// One of them, until it and all its copies have gone.
  using Token = boost::intrusive_ptr<Outstanding>;

  [[nodiscard]] Token begin() { return this; }

  /// Returns when there is none; false when that takes longer than `limit`.
  [[nodiscard]] bool wait(std::chrono::nanoseconds limit) {
    std::unique_lock lock{mutex_};
    return changed_.wait_for(lock, limit, [this] { return count_ == 0; });
  }

private:
  friend void intrusive_ptr_add_ref(Outstanding* self) {
    const std::lock_guard lock{self->mutex_};
    ++self->count_;
  }

  friend void intrusive_ptr_release(Outstanding* self) {
    const std::lock_guard lock{self->mutex_};
    if (--self->count_ == 0) self->changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t count_ = 0;
};

} // namespace switchyard::catalog
