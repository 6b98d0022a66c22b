#pragma once

#include <host/control/reply.hpp>

#include <boost/json/object.hpp>

namespace switchyard::host {

class Cluster;
class PluginCommands;
class Reloads;
class Server;
class SwapRecords;
class Swaps;
struct Config;

/// Whether `request` names no configuration file, or that of `config`.
[[nodiscard]] bool is_about(const boost::json::object& request, const Config& config);

/// Gives each request of the control socket to whom it is for. The main thread's. Shapes:
/// host/control/README.md.
struct Requests {
  Server& server;
  Swaps& swaps;
  Reloads& reloads;
  const SwapRecords& records;
  Cluster& cluster;
  PluginCommands& plugins;

  /// `request` has no mistake_in() it.
  [[nodiscard]] ControlReply answer(const boost::json::object& request) const;
};

} // namespace switchyard::host
