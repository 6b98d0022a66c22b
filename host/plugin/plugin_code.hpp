#pragma once

#include <switchyard/plugin.h>

#include <host/crash/loaded_code.hpp>
#include <host/plugin/control_call.hpp>
#include <host/plugin/isolated_code.hpp>
#include <host/plugin/library.hpp>
#include <host/plugin/refusal.hpp>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace switchyard::host {

/// The code of one generation: mapped into this process, or what stands in for it when it runs in
/// another one.
class PluginCode {
public:
  /// Maps the copy of `plugin` into this process and runs its constructors. `sha256` of the copy
  /// names it in a crash.
  [[nodiscard]] static OrRefusal<PluginCode>
  load(const ControlCaller& call, const StagedPlugin& plugin);

  /// Never null.
  explicit PluginCode(std::unique_ptr<IsolatedCode> isolated) : isolated_{std::move(isolated)} {}

  [[nodiscard]] const sy_plugin& api() const;

  /// What stands in for it; null when it is in this process.
  [[nodiscard]] IsolatedCode* isolated() const noexcept { return isolated_.get(); }

  /// Unloads it. Nothing, or why it stays in memory; stay() changes nothing after that.
  [[nodiscard]] std::optional<std::string> unload(const ControlCaller& call);

  /// It stays until the process ends.
  void stay();

private:
  PluginCode(Library library, LoadedCode known)
      : library_{std::move(library)}, known_{std::move(known)} {}

  Library library_;
  std::optional<LoadedCode> known_; ///< to whoever records a crash
  std::unique_ptr<IsolatedCode> isolated_;
};

} // namespace switchyard::host
