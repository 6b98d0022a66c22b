#pragma once

#include <host/plugin/manifest.hpp>

#include <string>
#include <vector>

namespace switchyard::host {

class Generations;
class Instance;
class PluginSet;

/// A plugin that uses an interface of another.
struct InterfaceUser {
  const Generations* plugin;
  std::string interface;
  bool optional;
  OnSwap on_swap;
};

/// Who of those that serve uses what the serving generation of `provider` provides, or `other`,
/// its generation before or after.
[[nodiscard]] std::vector<InterfaceUser>
users_of(const Generations& provider, const PluginSet& plugins, const Instance* other = nullptr);

/// Those of them that want `on_swap`.
[[nodiscard]] std::vector<InterfaceUser> users_of(
    const Generations& provider,
    const PluginSet& plugins,
    OnSwap on_swap,
    const Instance* other = nullptr);

/// Who is restarted when `provider` is replaced, at first or second hand; each once. Its candidate
/// may provide more than it does.
[[nodiscard]] std::vector<const Generations*>
restarted_with(const Generations& provider, const PluginSet& plugins);

} // namespace switchyard::host
