#pragma once

#include <host/route/routes.hpp>

#include <optional>
#include <string>

namespace switchyard::host {

class Generations;
class PluginSet;

/// A sentence of what the generation of `plugin` that serves has and its candidate has not:
/// interfaces, and protocols, tags and ALPN names that are routed `now` and not `then`. None of
/// that refuses it, and a client that is turned away for it is no error of the new generation.
[[nodiscard]] std::optional<std::string>
foresee_losses(const Generations& plugin, const RouteTable& now, const RouteTable& then);

/// The same where nothing else changes.
[[nodiscard]] std::optional<std::string>
foresee_losses(const Generations& plugin, const PluginSet& plugins);

} // namespace switchyard::host
