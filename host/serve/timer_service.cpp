#include <host/crash/boundary.hpp>
#include <host/serve/loop_service.hpp>
#include <host/serve/timer_service.hpp>
#include <host/services/breach.hpp>
#include <host/services/instance_services.hpp>

#include <boost/asio/post.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace switchyard::host {
namespace {

static_assert(sizeof(std::uintptr_t) >= sizeof(std::uint64_t), "numbers of timers would run out");

void fire_if_running(PluginTimers& timers, std::uintptr_t number) {
  const auto found = timers.running.find(number);
  if (found == timers.running.end()) return;
  auto& due = found->second;
  auto& owner = due.owner;
  const auto fire = std::exchange(due.fire, nullptr);
  call_plugin("a timer's function", owner.plugin.c_str(), fire, due.context);
  timers.running.erase(found);
  owner.ended(owner.timers);
}

/// False when `owner` has none of that number.
bool stop_if_running(PluginTimers& timers, std::uintptr_t number, InstanceServices& owner) {
  const auto found = timers.running.find(number);
  if (found == timers.running.end() || &found->second.owner != &owner) return false;
  if (found->second.fire == nullptr) return true; // from inside its own function
  timers.running.erase(found);
  owner.ended(owner.timers);
  return true;
}

} // namespace

sy_status start_timer(
    const sy_host* host, std::uint64_t due, sy_callback fire, void* context, sy_timer** timer) {
  auto& owner = InstanceServices::of(host);
  auto* const here = current_loop(host);
  if (here == nullptr || fire == nullptr) return SY_INVALID;
  if (owner.phase == ServicePhase::Stopped) return SY_CANCELLED;
  auto& timers = here->timers;
  const auto number = ++timers.started * loops_of(host).size() + here->loop.index();
  const Loop::Clock::time_point at{
      std::chrono::nanoseconds{static_cast<std::int64_t>(std::min<std::uint64_t>(due, INT64_MAX))}};
  const auto made = timers.running.emplace_hint(
      timers.running.end(),
      number,
      PluginTimers::Running{Loop::Timer{here->loop.executor(), at}, fire, context, owner});
  made->second.timer.async_wait(
      [&timers, number](boost::system::error_code) { fire_if_running(timers, number); });
  owner.timers.fetch_add(1, std::memory_order_relaxed);
  *timer = reinterpret_cast<sy_timer*>(number); // NOLINT: nobody follows it
  return SY_OK;
}

void stop_timer(const sy_host* host, sy_timer* timer) {
  auto& owner = InstanceServices::of(host);
  const auto number = reinterpret_cast<std::uintptr_t>(timer);
  auto& home = *loops_of(host)[number % loops_of(host).size()];
  if (current_loop(host) == &home) {
    if (!stop_if_running(home.timers, number, owner))
      tell_breach(owner, Breach::TimerGone, "stop_timer()");
    return;
  }
  tell_breach(owner, Breach::TimerOffLoop, "stop_timer()");
  owner.posts.fetch_add(1, std::memory_order_relaxed);
  boost::asio::post(home.loop.executor(), [&home, number, &owner] {
    static_cast<void>(stop_if_running(home.timers, number, owner));
    owner.ended(owner.posts);
  });
}

} // namespace switchyard::host
