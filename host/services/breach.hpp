#pragma once

#include <cstdint>
#include <string_view>

namespace switchyard::host {

struct InstanceServices;

/// What a plugin must not do (sdk/ABI.md), and the host sees at no cost. Else it would show later,
/// in a crash of nobody's.
enum class Breach : std::uint8_t {
  ConnectionOffLoop, ///< a function of a connection, on another thread than its loop
  TimerOffLoop,      ///< the same of a timer
  TimerGone,         ///< it has fired, or was stopped before
  RefusedButTaken,   ///< a connection that has been closed, detached or passed on
};

/// Begins such a line of the log.
inline constexpr std::string_view kBreachMark = "breaks the ABI: ";

/// Logs as an error what `plugin` has done in `function` ("close()"), and what its author is to do;
/// once for each generation and Breach. Any thread.
void tell_breach(InstanceServices& plugin, Breach breach, std::string_view function);

} // namespace switchyard::host
