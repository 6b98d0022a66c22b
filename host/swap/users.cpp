#include <host/plugin/plugin_set.hpp>
#include <host/swap/users.hpp>

#include <algorithm>

namespace switchyard::host {
namespace {

bool has(const Instance* generation, const std::string& interface) {
  const auto* manifest = generation == nullptr ? nullptr : generation->manifest();
  return manifest != nullptr && provides(*manifest, interface);
}

} // namespace

std::vector<InterfaceUser>
users_of(const Generations& provider, const PluginSet& plugins, const Instance* other) {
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

const RequiredInterface* use_of(const Instance& provider, const Instance& user, OnSwap on_swap) {
  for (const auto& required : user.manifest()->requires_) {
    if (required.on_swap == on_swap && has(&provider, required.interface)) return &required;
  }
  return nullptr;
}

std::vector<const Instance*>
restarted_with(const Generations& provider, std::span<const Instance* const> serving) {
  std::vector<const Instance*> found;
  const auto add_users_of = [&](const Instance& replaced) {
    for (const auto* user : serving) {
      if (user->name() != provider.name() && use_of(replaced, *user, OnSwap::Restart) != nullptr &&
          std::ranges::find(found, user) == found.end())
        found.push_back(user);
    }
  };
  if (provider.in_use()) add_users_of(provider.serving());
  if (const auto* candidate = provider.candidate()) add_users_of(*candidate);
  for (std::size_t at = 0; at < found.size(); ++at) // which grows
    add_users_of(*found[at]);
  return found;
}

} // namespace switchyard::host
