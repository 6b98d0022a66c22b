#pragma once

#include <host/command/commands.hpp>

#include <chrono>
#include <string>
#include <vector>

namespace switchyard::host {

/// What a `peering` command is to do.
struct PeeringOrder {
  std::string name;                   ///< of the other cluster, here
  std::string token;                  ///< empty: from standard input
  std::vector<std::string> addresses; ///< "host:port" where this cluster is reached from there
  std::vector<std::string> services;  ///< to be exported, or no more
  std::chrono::microseconds wait = std::chrono::seconds{30}; ///< until it has come about; 0: do not
  bool yes = false;                                          ///< do not ask whether it is meant
};

[[nodiscard]] ExitCode peering_generate_token(const Target& target, const PeeringOrder& order);
[[nodiscard]] ExitCode peering_establish(const Target& target, const PeeringOrder& order);
[[nodiscard]] ExitCode peering_list(const Target& target);
[[nodiscard]] ExitCode peering_read(const Target& target, const PeeringOrder& order);
[[nodiscard]] ExitCode peering_export(const Target& target, const PeeringOrder& order);
[[nodiscard]] ExitCode peering_unexport(const Target& target, const PeeringOrder& order);

/// Asks first, unless order.yes; without a terminal to ask on it refuses.
[[nodiscard]] ExitCode peering_delete(const Target& target, const PeeringOrder& order);

} // namespace switchyard::host
