#pragma once

#include <host/command/exit_code.hpp>
#include <host/config/config.hpp>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <functional>
#include <string>
#include <vector>

namespace switchyard::host {

/// What a start would come to, a sentence each.
struct Forecast {
  std::vector<std::string> problems; ///< that keep a server from taking all plugins
  std::vector<std::string> warnings;
  boost::json::object swapped{}; ///< by plugin, what is started in the place of its library
};

/// Tries the plugins that the next start would take: those of `config`, or in their place what
/// `plugin swap` has left in its data_dir. Changes nothing there; a server that runs is asked about
/// a version on trial.
[[nodiscard]] Forecast forecast(const Config& config);

/// What can be said of the plugins of `config` while no server runs: name, library, the state "not
/// running", what is started in its place and, where the plugin would be refused, why. By
/// forecast().
[[nodiscard]] boost::json::array plugins_offline(const Config& config);

/// Runs a `command` that calls one of these, so that no copy of a plugin stays in TMPDIR when it is
/// interrupted. Only in a process that has no other thread.
[[nodiscard]] ExitCode leaving_nothing(const std::function<ExitCode()>& command);

} // namespace switchyard::host
