#pragma once

#include <optional>
#include <string>

namespace switchyard::host {

class Generations;
class PluginSet;

/// A sentence of what the generation of `plugin` that serves has and its candidate, which fits, has
/// not: protocols, their tags and ALPN names as plugins.toml routes them, and interfaces. None of
/// that refuses a swap, and a client that is turned away for it is no error of the new generation.
[[nodiscard]] std::optional<std::string>
foresee_losses(const Generations& plugin, const PluginSet& plugins);

} // namespace switchyard::host
