#pragma once

#include <host/listen/listening.hpp>
#include <host/serve/stages.hpp>

#include <ctime>
#include <optional>
#include <string>

namespace switchyard::host {

/// What has gone wrong with a server, or will.
struct Trouble {
  std::size_t stuck_loops;
  std::size_t unwell_plugins;
  std::size_t failed_plugins;
  std::size_t retained_generations;
  std::uint64_t leaked_connections;
  std::uint64_t leaked_timers;
  std::uint64_t lost_log_lines;
  std::optional<std::time_t> certificate_end; ///< as TlsContexts::end()
};

/// What the host itself counts, in the Prometheus exposition format: the counters of status under
/// the prefix that no plugin can have. Any thread.
[[nodiscard]] std::string
host_metrics(const Config& config, const Loops& loops, const Listening& listening, Trouble trouble);

} // namespace switchyard::host
