#include <host/plugin/plugin_set.hpp>
#include <host/reload/restarts.hpp>
#include <host/reload/surroundings.hpp>
#include <host/swap/swaps.hpp>
#include <host/swap/users.hpp>

#include <algorithm>
#include <string>

namespace switchyard::host {

OrRefusal<std::vector<const Instance*>> plan_restarts(
    const Generations& provider,
    std::span<const Instance* const> serving,
    const ReloadSurroundings& around,
    const SwapConfig& limits) {
  using enum RefusalCode;
  auto users = restarted_with(provider, serving);
  const auto comes_back = [&](const Instance* user) {
    return use_of(*user, *provider.candidate(), OnSwap::Restart) != nullptr;
  };
  if (std::ranges::any_of(users, comes_back)) users.push_back(provider.candidate());
  for (const auto* user : users) {
    const auto& name = user->name();
    if (const auto stuck = around.plugins.stuck_loop())
      return refuse(NotRestartable, provider.name(), {refuse(SwapStuckLoop, name, {*stuck}).text});
    const auto* known = around.plugins.plugins.find(name);
    if (known != nullptr && known->candidate() == user) { // it has been admitted, but only once
      if (known->in_use() && known->live() >= limits.generations)
        return refuse(
            RestartBeyondCap, provider.name(), {name, std::to_string(limits.generations)});
    } else if (const auto refusal = around.swaps.not_now(name, limits)) {
      return refuse(NotRestartable, provider.name(), {refusal->text});
    }
    for (const auto* other : serving) {
      const auto* pin = other == user ? nullptr : use_of(*user, *other, OnSwap::Pin);
      if (pin != nullptr)
        return refuse(RestartPinned, provider.name(), {name, pin->interface, other->name()});
    }
  }
  return users;
}

} // namespace switchyard::host
