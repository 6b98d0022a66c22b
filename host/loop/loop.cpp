#include <host/crash/signal_stack.hpp>
#include <host/loop/loop.hpp>

#include <pthread.h>
#include <sched.h>
#include <string>
#include <utility>

namespace switchyard::host {

namespace {

thread_local Loop* current_loop = nullptr;

/// Under SCHED_BATCH the calling thread keeps its share of the processors, but takes none from a
/// running thread when it is woken (sched(7)). Where the kernel refuses, all stays as it is.
void yield_when_woken(bool yields) noexcept {
  const sched_param none{};
  ::sched_setscheduler(0, yields ? SCHED_BATCH : SCHED_OTHER, &none);
}

} // namespace

Loop::Loop(std::uint32_t index, std::chrono::microseconds spin) : index_{index}, policy_{spin} {}

Loop::~Loop() {
  stop();
}

Loop* Loop::current() noexcept {
  return current_loop;
}

void Loop::start() {
  thread_ = std::thread{[this] {
    pthread_setname_np(pthread_self(), ("loop-" + std::to_string(index_)).c_str());
    const SignalStack for_crashes;
    current_loop = this;
    run();
    current_loop = nullptr;
  }};
}

void Loop::stop() {
  if (!thread_.joinable()) return;
  context_.stop();
  thread_.join();
}

void Loop::run() {
  const bool ordinary = ::sched_getscheduler(0) == SCHED_OTHER; // else the operator has chosen
  bool yields = false;
  auto worked = Clock::now();
  while (!context_.stopped()) {
    // To poll first would ask the kernel twice: most turns that are shared leave nothing to do.
    auto handlers = policy_.shared() ? 0 : context_.poll();
    if (handlers == 0) {
      if (Clock::now() - worked < policy_.budget()) continue;
      handlers = context_.run_one();
    }
    const auto now = Clock::now();
    const bool rush = rush_.after_turn(now.time_since_epoch(), std::exchange(accepted_, 0));
    if (ordinary && std::exchange(yields, rush) != rush) yield_when_woken(rush);
    policy_.worked(handlers, now - worked, std::exchange(shared_, false) || rush);
    worked = now;
  }
}

} // namespace switchyard::host
