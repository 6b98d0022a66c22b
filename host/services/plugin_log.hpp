#pragma once

#include <switchyard/host.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

namespace switchyard::host {

/// Of a line in a plugin's log: no flood of the plugin's is to hide what the host says about it.
enum class Author : std::uint8_t { Plugin, Host };

/// Where the lines of plugins go. Its functions are called on any thread.
struct PluginLog {
  /// One line without control characters, at most kLogLineMax bytes.
  std::function<void(std::string_view plugin, sy_log_level level, std::string_view line)> write;
  std::function<bool(sy_log_level level)> enabled;

  /// The last line that a plugin has written as an error; empty without one.
  std::function<std::string(std::string_view plugin)> last_error = {};

  /// As `write`, which is the host's, for Author::Plugin. Empty: `write` takes that too.
  std::function<void(std::string_view plugin, sy_log_level level, std::string_view line)>
      write_own = {};
};

inline constexpr std::size_t kLogLineMax = 2048;

} // namespace switchyard::host
