#pragma once

#include <host/config/config.hpp>
#include <host/connection/owner.hpp>
#include <host/plugin/isolated_code.hpp>

#include <functional>
#include <string>
#include <vector>

namespace switchyard::host {

/// What the processes of isolated plugins are given by the server.
struct IsolationSurroundings {
  const Config& config; ///< limits and tls are read when a process is started. Control thread.
  std::vector<ConnectionOwner*> loops; ///< in the order of their indexes
  /// Takes a client's connection of which no byte was read, on its loop, for the generation that
  /// serves now. False: that is no other than has it.
  std::function<bool(Connection&)> give_anew;
  std::string program = "/proc/self/exe";
};

/// Makes what stands in for isolated plugins. What `around` refers to outlives them. Its program
/// hands argv[1] == kIsolatedCommand over to run_isolated().
[[nodiscard]] Isolate make_isolate(IsolationSurroundings around);

} // namespace switchyard::host
