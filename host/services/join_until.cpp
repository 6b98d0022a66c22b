#include <host/services/join_until.hpp>

#include <algorithm>
#include <memory>
#include <pthread.h>

namespace switchyard::host {

// A join has no limit, and another thread to make it may not be had. Of those that have one,
// pthread_timedjoin_np goes by the wall clock and the thread sanitizer does not know the other.
bool join_until(std::thread thread, std::chrono::steady_clock::time_point deadline) {
  constexpr std::chrono::microseconds kPauseMax{10'000};
  std::chrono::microseconds pause{50};
  while (::pthread_tryjoin_np(thread.native_handle(), nullptr) != 0) {
    if (std::chrono::steady_clock::now() >= deadline) {
      thread.detach();
      return false;
    }
    std::this_thread::sleep_for(pause);
    pause = std::min(2 * pause, kPauseMax);
  }
  std::construct_at(&thread); // which does not know that it has been joined
  return true;
}

} // namespace switchyard::host
