#pragma once

#include <host/config/config.hpp>
#include <host/plugin/refusal.hpp>
#include <host/reload/difference.hpp>
#include <host/reload/surroundings.hpp>
#include <host/route/routes.hpp>
#include <host/swap/hand_over.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace switchyard::host {

/// The sentence with which a step of a reload fails; nothing: it has passed.
using ReloadFault = std::optional<std::string>;

/// A plugin that is to run another generation.
struct FreshPlugin {
  const PluginConfig* wanted; ///< its table in ReloadDraft::next
  Generations* plugin;
  Instance* generation;
  bool joins;                            ///< the configuration had no such plugin
  bool tried;                            ///< in a process that has ended
  std::unique_ptr<HandOver> hand_over{}; ///< of an exclusive one

  [[nodiscard]] const std::string& name() const { return wanted->name; }
};

/// What one reload has found and brought up so far; each step adds to it. Its members point into
/// each other, so it stays where it is.
struct ReloadDraft {
  const ReloadSurroundings& around;
  const bool dry_run;
  std::vector<std::string> warnings{};

  // From reading.hpp on:
  Config next{};
  std::vector<Change> changes{};
  PluginDifference tables{};
  std::vector<std::string> named{}; ///< plugins of which the file names, now, what was swapped in

  // From selection.hpp on:
  std::vector<FreshPlugin> fresh{}; ///< from the plan on, providers before consumers

  // From planning.hpp on:
  RouteTable routes{};
  const FreshPlugin* refused = nullptr; ///< by the plan or the flip, before any has let go

  // From changeover.hpp on:
  std::vector<const FreshPlugin*> changed{}; ///< those that have changed hands, in this order

  [[nodiscard]] PluginSet& plugins() const { return around.plugins.plugins; }

  [[nodiscard]] SwapRecords& records() const { return around.plugins.records; }

  /// The configuration in force: `next` only from the flip on.
  [[nodiscard]] Config& config() const { return around.plugins.config; }

  /// The refusal in `done`, if any, behind the file and line of `wanted`.
  [[nodiscard]] ReloadFault at(const PluginConfig& wanted, const OrRefusal<void>& done) const;

  /// The one of `fresh` that `wanted` is the table of; else null.
  [[nodiscard]] const FreshPlugin* fresh_of(const PluginConfig& wanted) const;

  /// What `changes` says of `plugin`; `if_new` where it has said nothing yet.
  Change& change_of(const std::string& plugin, const char* if_new);

  void warn(std::optional<std::string> sentence);
};

} // namespace switchyard::host
