#pragma once

#include <switchyard/loops.h>

#include <host/loop/loop.hpp>

#include <cstdint>
#include <map>

namespace switchyard::host {

struct InstanceServices;

/// The timers that plugins have on one loop. An sy_timer* is no address but the number of one,
/// which is never given again and tells its loop: one that is stopped too late meets nothing.
struct PluginTimers {
  struct Running {
    Loop::Timer timer;
    sy_callback fire; ///< null while it is called
    void* context;
    InstanceServices& owner; ///< outlives it: an unload waits for its timers
  };

  std::map<std::uintptr_t, Running> running;
  std::uintptr_t started = 0;
};

/// Our side of sy_loops.start_timer and stop_timer.
sy_status start_timer(
    const sy_host* host, std::uint64_t due, sy_callback fire, void* context, sy_timer** timer);
void stop_timer(const sy_host* host, sy_timer* timer);

} // namespace switchyard::host
