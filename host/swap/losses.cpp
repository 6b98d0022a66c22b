#include <host/plugin/plugin_set.hpp>
#include <host/swap/losses.hpp>

namespace switchyard::host {

std::optional<std::string> foresee_losses(const Generations& plugin, const PluginSet& plugins) {
  if (!plugin.in_use()) return std::nullopt;
  std::string lost;
  const auto add = [&lost](const std::string& one) { lost += (lost.empty() ? "" : ", ") + one; };
  const auto after = plugins.routes_with_candidate(plugin);
  for (const auto& route : plugins.dispatch()->routes.all()) {
    if (route.tag && after.by_tag(*route.tag) == nullptr) add("tag " + std::to_string(*route.tag));
    if (route.alpn && after.by_alpn(*route.alpn) == nullptr) add("ALPN name " + *route.alpn);
    if (after.by_protocol(route.protocol) == nullptr) add("protocol " + route.protocol);
  }
  const auto& fresh = *plugin.candidate()->manifest();
  for (const auto& provided : plugin.serving().manifest()->provides) {
    if (!provides(fresh, provided.interface)) add("interface " + provided.interface);
  }
  if (lost.empty()) return std::nullopt;
  return "with version " + fresh.version + " nobody serves " + lost + " any more";
}

} // namespace switchyard::host
