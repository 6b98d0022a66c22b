#include <host/plugin/plugin_set.hpp>
#include <host/swap/users.hpp>

#include <algorithm>

namespace switchyard::host {

std::vector<InterfaceUser>
users_of(const Generations& provider, const PluginSet& plugins, const Instance* other) {
  const auto has = [](const Instance* generation, const std::string& interface) {
    const auto* manifest = generation == nullptr ? nullptr : generation->manifest();
    return manifest != nullptr && provides(*manifest, interface);
  };
  std::vector<InterfaceUser> found;
  for (const auto& plugin : plugins.plugins()) {
    if (plugin.get() == &provider || !plugin->in_use()) continue;
    for (const auto& required : plugin->serving().manifest()->requires_) {
      if (has(&provider.serving(), required.interface) || has(other, required.interface))
        found.push_back({plugin.get(), required.interface, required.optional, required.on_swap});
    }
  }
  return found;
}

std::vector<InterfaceUser> users_of(
    const Generations& provider, const PluginSet& plugins, OnSwap on_swap, const Instance* other) {
  auto users = users_of(provider, plugins, other);
  std::erase_if(users, [on_swap](const auto& user) { return user.on_swap != on_swap; });
  return users;
}

std::vector<const Generations*>
restarted_with(const Generations& provider, const PluginSet& plugins) {
  std::vector<const Generations*> found{&provider};
  for (std::size_t at = 0; at < found.size(); ++at) {
    const auto* next = at == 0 ? provider.candidate() : nullptr;
    for (const auto& user : users_of(*found[at], plugins, OnSwap::Restart, next)) {
      if (std::ranges::find(found, user.plugin) == found.end()) found.push_back(user.plugin);
    }
  }
  found.erase(found.begin());
  return found;
}

} // namespace switchyard::host
