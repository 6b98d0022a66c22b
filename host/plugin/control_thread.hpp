#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <thread>

namespace switchyard::host {

/// The one thread that plugins know as [control]. A call that does not return in time is given up
/// with its thread, and the next call gets a new one: a hung plugin stops itself only.
class ControlThread {
public:
  /// Is told of a thread that is about to be given up in a call; it may sample() it.
  using Hung = std::function<void(pid_t thread)>;

  explicit ControlThread(Hung hung = {});

  /// Waits for the thread, but not for ever, unless it was given up.
  ~ControlThread();
  ControlThread(const ControlThread&) = delete;
  ControlThread& operator=(const ControlThread&) = delete;

  /// Begins `work` on the thread, which is idle(). It may still run after `limit`, so it owns all
  /// that it uses. Not from the thread itself. False: the system gives no thread.
  [[nodiscard]] bool begin(std::chrono::milliseconds limit, std::function<void()> work);

  /// Waits for what has been begun, for the rest of its limit, in which a time that the whole
  /// process has stood still does not count. False: it is given up.
  bool settle();

  /// Whether nothing runs that is still within its limit. What is beyond it is given up.
  [[nodiscard]] bool idle();

  /// Ends the thread, and with it everything thread_local that plugins have left on it, and starts
  /// another; where the system gives none, this one stays. False: a destructor of theirs still runs
  /// after `limit`, and the thread is left behind.
  [[nodiscard]] bool renew(std::chrono::milliseconds limit);

  /// Threads that were given up or left behind.
  [[nodiscard]] std::size_t given_up() const noexcept { return given_up_; }

private:
  struct Desk;

  [[nodiscard]] static std::thread start(std::shared_ptr<Desk> desk);
  bool end(std::chrono::milliseconds limit);
  bool done_by(std::chrono::steady_clock::time_point time);

  const Hung hung_;
  std::shared_ptr<Desk> desk_; ///< null: no thread
  std::thread thread_;
  std::chrono::steady_clock::time_point due_; ///< of what was begun last
  std::size_t given_up_ = 0;
};

} // namespace switchyard::host
