#pragma once

#include <host/config/config.hpp>
#include <host/file/file_descriptor.hpp>

#include <boost/asio/io_context.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace switchyard::host {

class Instance;
class PluginSet;
class SwapRecords;
struct ServedCode;
struct Services;

/// What swaps need of the server; all of it outlives them.
struct SwapSurroundings {
  std::shared_ptr<boost::asio::io_context> context; ///< of the main thread, where all of it runs
  Config& config;                                   ///< in force; notes what was swapped in
  PluginSet& plugins;
  Services& services;
  SwapRecords& records; ///< what the next start will know

  /// New connections go by PluginSet::dispatch(), on all loops, in one step. Waits for nothing.
  std::function<void()> switch_routes;

  /// The same, and returns when no loop goes by one of before any more; else a sentence.
  std::function<std::optional<std::string>()> follow_plugins;

  /// A sentence of a loop that is known to be stuck. Waits for nothing.
  std::function<std::optional<std::string>()> stuck_loop = [] { return std::nullopt; };

  /// Gives `plugin`, active and perhaps without a route to it, one end of a socket pair as a
  /// connection of its `protocol`-th protocol, on a loop. It counts as nobody's. A sentence when no
  /// loop has a turn within `limit`.
  std::function<std::optional<std::string>(
      const ServedCode& plugin,
      std::uint32_t protocol,
      FileDescriptor socket,
      std::chrono::milliseconds limit)>
      give_trial{};

  /// A sentence of a loop that is in a call of `plugin`, and does not return from it within
  /// limits.control_timeout.
  std::function<std::optional<std::string>(const Instance& plugin)> blocked_by =
      [](const Instance&) { return std::nullopt; };
};

} // namespace switchyard::host
