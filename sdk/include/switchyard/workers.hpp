#pragma once

#include <switchyard/threads.hpp>

#include <chrono>
#include <condition_variable>
#include <coroutine>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard {

/// Threads that do tasks, some of them later. Who gives tasks is bounded: a call has one at most.
/// What a task throws is logged. Any thread.
class Workers {
public:
  using Clock = std::chrono::steady_clock;
  using Task = std::function<void()>; ///< copied: a call that only moves goes in a shared_ptr

  /// Names a task that has a time.
  using Alarm = std::pair<Clock::time_point, std::uint64_t>;

  Workers() = default;
  Workers(const Workers&) = delete;
  Workers& operator=(const Workers&) = delete;

  /// As drop(): an init that fails has no stop.
  ~Workers() { drop(); }

  /// Starts `threads` threads of that name, unless there are some. Throws Failure, and then has
  /// none. [control]
  void start(const Host& host, std::string_view name, std::size_t threads) {
    std::vector<Thread> started; // if one fails, the others end once the lock is free
    const std::lock_guard lock{mutex_};
    if (!ended_) return;
    for (std::size_t count = 0; count < threads; ++count)
      started.emplace_back(host, name, [this, host] { run(host); });
    threads_ = std::move(started);
    ended_ = false;
  }

  /// Does what waits, whatever its time, and returns when that has ended. [control]
  void end() {
    {
      const std::lock_guard lock{mutex_};
      ended_ = true;
      for (auto& alarm : std::exchange(alarms_, {}))
        tasks_.push_back(std::move(alarm.second));
      changed_.notify_all();
    }
    threads_.clear();
  }

  /// As end(), but drops what waits. [control]
  void drop() {
    std::deque<Task> tasks; // may destroy what they hold: without the lock
    std::map<Alarm, Task> alarms;
    {
      const std::lock_guard lock{mutex_};
      ended_ = true;
      tasks.swap(tasks_);
      alarms.swap(alarms_);
      changed_.notify_all();
    }
    threads_.clear();
  }

  /// Runs `task` soon; false, and it is dropped, before start() and once the threads are ended.
  bool post(Task task) {
    const std::lock_guard lock{mutex_};
    if (ended_) return false;
    tasks_.push_back(std::move(task));
    changed_.notify_one();
    return true;
  }

  /// co_await: goes on on one of the threads, or on this one while there are none. The coroutine
  /// must not be destroyed while it waits.
  auto turn() noexcept {
    struct Turn {
      Workers& workers;

      [[nodiscard]] bool await_ready() const noexcept { return false; }

      /// Not inlined: the coroutine may have gone on before this returns.
      [[nodiscard, gnu::noinline]] bool await_suspend(std::coroutine_handle<> waiting) const {
        return workers.post([waiting] { waiting.resume(); });
      }

      void await_resume() const noexcept {}
    };

    return Turn{*this};
  }

  /// Runs `task` at `due`, unless it is cancelled before. Dropped while there are no threads.
  Alarm at(Clock::time_point due, Task task) {
    const std::lock_guard lock{mutex_};
    const Alarm alarm{due, ++last_};
    if (!ended_) {
      alarms_.emplace(alarm, std::move(task));
      if (alarms_.begin()->first == alarm) changed_.notify_one();
    }
    return alarm;
  }

  /// The task is not begun, unless it was due already and only waits for a thread: it must not
  /// count on anything that goes after this call.
  void cancel(const Alarm& alarm) {
    std::optional<Task> dropped; // may destroy what it holds: without the lock
    const std::lock_guard lock{mutex_};
    if (const auto found = alarms_.find(alarm); found != alarms_.end()) {
      dropped.emplace(std::move(found->second));
      alarms_.erase(found);
    }
  }

private:
  void run(const Host& host) {
    std::unique_lock lock{mutex_};
    while (!ended_ || !tasks_.empty()) {
      if (!alarms_.empty() && alarms_.begin()->first.first <= Clock::now()) {
        tasks_.push_back(std::move(alarms_.begin()->second));
        alarms_.erase(alarms_.begin());
      }
      if (tasks_.empty()) {
        if (alarms_.empty()) {
          changed_.wait(lock);
        } else {
          const auto due = alarms_.begin()->first.first; // which may be cancelled meanwhile
          changed_.wait_until(lock, due);
        }
        continue;
      }
      auto task = std::move(tasks_.front());
      tasks_.pop_front();
      if (!tasks_.empty() || !alarms_.empty()) changed_.notify_one();
      lock.unlock();
      logged_at_boundary(host, task);
      task = nullptr;
      lock.lock();
    }
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Task> tasks_;
  std::map<Alarm, Task> alarms_;
  std::uint64_t last_ = 0;
  bool ended_ = true;
  std::vector<Thread> threads_;
};

} // namespace switchyard
