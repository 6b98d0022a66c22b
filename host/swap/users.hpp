#pragma once

#include <host/plugin/manifest.hpp>

#include <span>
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

/// The first that `user`, which is verified, requires of `provider` with `on_swap`; null: nothing.
[[nodiscard]] const RequiredInterface*
use_of(const Instance& provider, const Instance& user, OnSwap on_swap);

/// Who of those that are `serving` after the flip of `provider` is restarted then, at first or
/// second hand; each once. Its candidate may provide more than it does.
[[nodiscard]] std::vector<const Instance*>
restarted_with(const Generations& provider, std::span<const Instance* const> serving);

} // namespace switchyard::host
