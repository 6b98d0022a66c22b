#pragma once

#include <host/check/heap_gauge.hpp>
#include <host/check/served.hpp>
#include <host/isolate/child.hpp>
#include <host/isolate/isolated_command.hpp>
#include <host/plugin/probe_child.hpp>

#include <optional>

namespace switchyard::host {

/// Is the process that the program has started itself as, and gives its exit code; nothing when a
/// person has started it. Comes before the command line is built: a probe must start fast.
inline std::optional<int> run_own_process(int argc, char** argv) {
  if (argc < 2) return std::nullopt;
  if (argv[1] == kProbeCommand) run_probe();
  if (argv[1] == kIsolatedCommand) {
    inherit_heap_gauge();
    run_isolated();
  }
  if (argv[1] == kServedCommand) return serve_on_trial();
  return std::nullopt;
}

} // namespace switchyard::host
