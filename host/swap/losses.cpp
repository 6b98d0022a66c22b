#include <host/plugin/plugin_set.hpp>
#include <host/swap/losses.hpp>

#include <algorithm>

namespace switchyard::host {

std::optional<std::string>
foresee_losses(const Generations& plugin, const RouteTable& now, const RouteTable& then) {
  if (!plugin.in_use()) return std::nullopt;
  const auto& before = *plugin.serving().manifest();
  const auto& fresh = *plugin.candidate()->manifest();
  std::string lost;
  const auto add = [&lost](const std::string& one) { lost += (lost.empty() ? "" : ", ") + one; };
  for (const auto& protocol : before.protocols) {
    const auto* route = now.by_protocol(protocol.name);
    // What becomes of one that it has as it was, plugins.toml has said.
    if (route == nullptr || std::ranges::count(fresh.protocols, protocol) != 0) continue;
    if (route->tag && then.by_tag(*route->tag) == nullptr)
      add("tag " + std::to_string(*route->tag));
    if (route->alpn && then.by_alpn(*route->alpn) == nullptr) add("ALPN name " + *route->alpn);
    if (then.by_protocol(protocol.name) == nullptr) add("protocol " + protocol.name);
  }
  for (const auto& provided : before.provides) {
    if (!provides(fresh, provided.interface)) add("interface " + provided.interface);
  }
  if (lost.empty()) return std::nullopt;
  return "version " + fresh.version + " of plugin " + plugin.name() + " no longer serves " + lost;
}

std::optional<std::string> foresee_losses(const Generations& plugin, const PluginSet& plugins) {
  return foresee_losses(plugin, plugins.dispatch()->routes, plugins.routes_with_candidate(plugin));
}

} // namespace switchyard::host
