#include <host/crash/sample.hpp>
#include <host/crash/signal_stack.hpp>
#include <host/plugin/control_thread.hpp>
#include <host/services/join_until.hpp>
#include <host/services/signals_blocked.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <pthread.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace switchyard::host {

namespace {

constexpr std::chrono::seconds kEndLimit{10};

/// Who wakes later than by this has not been running; a call is granted so many of those pauses.
constexpr std::chrono::milliseconds kSlice{100};
constexpr int kPausesMax = 16;

} // namespace

/// Where the two threads meet; the given-up one keeps it alive.
struct ControlThread::Desk {
  std::mutex mutex;
  std::condition_variable changed;
  std::function<void()> work; ///< empty: done
  bool leave = false;
  std::atomic<pid_t> thread = 0; ///< once it runs

  void serve() {
    std::unique_lock lock{mutex};
    for (;;) {
      changed.wait(lock, [&] { return work || leave; });
      if (!work) return;
      lock.unlock();
      work();
      lock.lock();
      work = nullptr;
      changed.notify_all();
    }
  }
};

ControlThread::ControlThread(Hung hung) : hung_{std::move(hung)} {}

ControlThread::~ControlThread() {
  settle();
  if (desk_) end(kEndLimit);
}

/// Not joinable when the system gives none.
std::thread ControlThread::start(std::shared_ptr<Desk> desk) {
  try {
    const SignalsBlocked blocked;
    return std::thread{[desk = std::move(desk)] {
      pthread_setname_np(pthread_self(), "control");
      const SignalStack for_crashes;
      allow_sampling();
      desk->thread = ::gettid();
      desk->serve();
    }};
  } catch (const std::system_error&) {
    return {};
  }
}

bool ControlThread::begin(std::chrono::milliseconds limit, std::function<void()> work) {
  if (!desk_) {
    auto desk = std::make_shared<Desk>();
    thread_ = start(desk);
    if (!thread_.joinable()) return false;
    desk_ = std::move(desk);
  }
  BOOST_ASSERT(thread_.get_id() != std::this_thread::get_id());

  due_ = std::chrono::steady_clock::now() + limit;
  const std::lock_guard lock{desk_->mutex};
  BOOST_ASSERT(!desk_->work);
  desk_->work = std::move(work);
  desk_->changed.notify_all();
  return true;
}

bool ControlThread::done_by(std::chrono::steady_clock::time_point time) {
  if (!desk_) return true;
  std::unique_lock lock{desk_->mutex};
  return desk_->changed.wait_until(lock, time, [&] { return !desk_->work; });
}

bool ControlThread::idle() {
  const auto now = std::chrono::steady_clock::now();
  if (now >= due_) settle();
  return done_by(now);
}

bool ControlThread::settle() {
  auto now = std::chrono::steady_clock::now();
  for (int pauses = 0;;) {
    const auto until = std::clamp(due_, now, now + kSlice);
    if (done_by(until)) return true;
    now = std::chrono::steady_clock::now();
    if (now - until > kSlice && ++pauses <= kPausesMax)
      due_ = std::max(due_ + (now - until), now + kSlice);
    if (now >= due_) break;
  }
  {
    const std::lock_guard lock{desk_->mutex};
    desk_->leave = true;
    desk_->changed.notify_all();
  }
  if (hung_ && desk_->thread != 0) hung_(desk_->thread);
  thread_.detach();
  desk_.reset();
  ++given_up_;
  return false;
}

bool ControlThread::renew(std::chrono::milliseconds limit) {
  settle();
  if (!desk_) return true;
  auto desk = std::make_shared<Desk>();
  auto next = start(desk);
  if (!next.joinable()) return true;
  const auto ended = end(limit);
  desk_ = std::move(desk);
  thread_ = std::move(next);
  return ended;
}

bool ControlThread::end(std::chrono::milliseconds limit) {
  {
    const std::lock_guard lock{desk_->mutex};
    desk_->leave = true;
    desk_->changed.notify_all();
  }
  desk_.reset();

  if (join_until(std::move(thread_), std::chrono::steady_clock::now() + limit)) return true;
  ++given_up_;
  return false;
}

} // namespace switchyard::host
