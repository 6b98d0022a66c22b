#pragma once

#include <switchyard/dial.h>
#include <switchyard/loops.h>
#include <switchyard/succession.h>

#include <host/services/callbacks.hpp>
#include <host/services/interfaces.hpp>
#include <host/services/journal.hpp>
#include <host/services/metrics.hpp>
#include <host/services/plugin_log.hpp>
#include <host/services/quiescence.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <utility>

namespace switchyard::host {

class ServerNames;

/// What all plugin instances share. One a process, and one more for trials; older than the first
/// instance, younger than none.
struct Services {
  /// `removal_limit`: how long a removal from the journal waits; less than limits.control_timeout,
  /// so that it can say what it has waited for.
  /// `names`: null where TLS is not this process's.
  Services(PluginLog log_, std::chrono::milliseconds removal_limit, ServerNames* names = nullptr)
      : log{std::move(log_)}, server_names{names}, journal{removal_limit} {}

  const PluginLog log;
  ServerNames* const server_names;
  Metrics metrics;
  Interfaces interfaces;
  Callbacks callbacks;
  Journal journal;
  Quiescence ends;                                  ///< of what InstanceServices counts
  std::atomic<std::uint64_t> leaked_connections{0}; ///< open after a stop(), and closed by the host
  std::atomic<std::uint64_t> leaked_timers{0};      ///< running after a stop()
};

struct InstanceServices;

/// The services that the event loops give: null where there is none. A function of these tables
/// finds `context` and the instance through its `host`: InstanceServices::of(host).
struct LoopServices {
  const sy_loops* loops = nullptr;
  const sy_dial* dial = nullptr;
  void* context = nullptr;

  /// Ends the dials of an instance that drains; each is told on its loop. Any thread.
  void (*cancel_dials)(InstanceServices& owner) = nullptr;

  /// Closes what connections an instance has that has ended, each on its loop. Any thread.
  void (*close_connections)(InstanceServices& owner) = nullptr;

  /// Frees them, once it has been destroyed. Any thread.
  void (*free_connections)(InstanceServices& owner) = nullptr;

  /// Closes them for an instance that has not ended and is not called any more. Any thread.
  void (*sever_connections)(InstanceServices& owner) = nullptr;

  /// Counts a turn of each loop in `owner.turns`, and ends it on that loop. Any thread.
  void (*begin_turns)(InstanceServices& owner) = nullptr;

  /// Has each loop give out the connections that it holds for a hand-over. Any thread.
  void (*give_held)(InstanceServices& owner) = nullptr;

  const sy_succession* succession = nullptr;
};

} // namespace switchyard::host
