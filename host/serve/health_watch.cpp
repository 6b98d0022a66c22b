#include <host/plugin/plugin_set.hpp>
#include <host/serve/health_watch.hpp>

#include <algorithm>

namespace switchyard::host {

void HealthWatch::look(const PluginSet& plugins) {
  const auto& all = plugins.plugins();
  if (all.empty()) return;
  for (const auto& plugin : all)
    plugin->serving().hear_of_health();
  // A slow answer would be part of the pause of a hand-over, or of a flip.
  const auto comes_up = [](const auto& plugin) {
    return plugin->candidate() != nullptr && plugin->candidate()->state() != PluginState::Canary;
  };
  if (std::ranges::any_of(all, comes_up)) return;
  auto& plugin = *all[next_++ % all.size()];
  if (plugin.warm() == nullptr) plugin.serving().ask_for_health(); // else its swap does
}

std::size_t count_unwell(const PluginSet& plugins) {
  return static_cast<std::size_t>(std::ranges::count_if(
      plugins.plugins(), [](const auto& plugin) { return !plugin->serving().unwell().empty(); }));
}

} // namespace switchyard::host
