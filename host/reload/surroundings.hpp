#pragma once

#include <host/config/config.hpp>
#include <host/route/routes.hpp>
#include <host/swap/surroundings.hpp>

#include <boost/system/result.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace switchyard::host {

class Swaps;

enum class ReloadEnd : std::uint8_t { Done, DoneBut, Failed };

/// What reloads need of the server; all of it outlives them.
struct ReloadSurroundings {
  /// Everything follows what was prepared, from now on; a sentence when a loop is stuck.
  using Follow = std::function<std::optional<std::string>()>;

  SwapSurroundings plugins; ///< a reload assigns to their configuration
  Swaps& swaps;

  /// What prepare() would refuse, a sentence each, without taking anything. To `warnings` comes
  /// what is wrong already, and would stay so.
  std::function<std::vector<std::string>(
      const Config& next, const RouteTable& routes, std::vector<std::string>& warnings)>
      judge;

  /// Binds what is new, reads the certificates anew.
  std::function<boost::system::result<Follow, std::vector<std::string>>(
      const Config& next, const RouteTable& routes)>
      prepare;

  /// How each of them has ended, for the log.
  std::function<void(ReloadEnd how, const std::string& line)> ended;
};

} // namespace switchyard::host
