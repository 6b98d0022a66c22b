#include <host/plugin/plugin_set.hpp>
#include <host/reload/overlap.hpp>
#include <host/swap/admission.hpp>
#include <host/swap/users.hpp>

#include <algorithm>
#include <string>

namespace switchyard::host {
namespace {

using enum RefusalCode;

/// What `fresh` provides in the place of `other`, which has another name, changes hands without a
/// swap: that does for users who only rebind.
OrRefusal<void> may_take_users_of(
    const Generations& other,
    const Instance& fresh,
    std::span<const std::string> removed,
    const PluginSet& plugins) {
  for (const auto& user : users_of(other, plugins)) {
    const auto& name = user.plugin->name();
    if (user.on_swap == OnSwap::Rebind || !provides(*fresh.manifest(), user.interface) ||
        std::ranges::find(removed, name) != removed.end())
      continue;
    if (user.on_swap == OnSwap::Pin)
      return refuse(SwapPinned, other.name(), {user.interface, name});
    return refuse(ReloadRenamed, other.name(), {user.interface, name, fresh.name()});
  }
  return {};
}

/// Only the next generation of the same plugin has it handed over.
OrRefusal<void> is_no_twin_of(const Instance& other, const Instance& fresh) {
  if (!fresh.manifest()->exclusive || other.manifest()->id != fresh.manifest()->id) return {};
  if (other.given_up())
    return refuse(
        ExclusiveGivenUp,
        fresh.name(),
        {std::to_string(other.generation()) + " of plugin " + other.name()});
  return refuse(ReloadTwin, fresh.name(), {other.name()});
}

/// A new user starts before the flip, with the provider that is about to be replaced.
OrRefusal<void> is_not_pinned_by(const Instance& user, const Instance& replaced) {
  if (const auto* pin = use_of(replaced, user, OnSwap::Pin))
    return refuse(ReloadPinned, replaced.name(), {pin->interface, user.name()});
  return {};
}

/// It starts with `other` too, when an interface of that goes to `fresh` only later.
OrRefusal<void> may_move_under(const Instance& user, const Instance& other, const Instance& fresh) {
  for (const auto& required : user.manifest()->requires_) {
    const auto& interface = required.interface;
    if ((required.on_swap == OnSwap::Pin || required.on_swap == OnSwap::DrainFirst) &&
        provides(*other.manifest(), interface) && provides(*fresh.manifest(), interface))
      return refuse(ReloadRenamed, other.name(), {interface, user.name(), fresh.name()});
  }
  return {};
}

} // namespace

OrRefusal<void> may_overlap(
    const Instance& fresh,
    std::span<const Instance* const> all_fresh,
    std::span<const std::string> removed,
    const PluginSet& plugins) {
  const auto* known = plugins.find(fresh.name());
  const auto handed_over = known != nullptr && known->serving().state() == PluginState::Serving;
  OrRefusal<void> fits;
  for (const auto& plugin : plugins.plugins()) {
    const auto& serving = plugin->serving();
    const auto goes = std::ranges::find(removed, plugin->name()) != removed.end();
    if (fits && goes && !handed_over && serving.given_up()) fits = is_no_twin_of(serving, fresh);
    if (serving.state() != PluginState::Serving) continue;
    if (plugin->name() == fresh.name()) {
      for (const auto* user : all_fresh) {
        if (fits) fits = is_not_pinned_by(*user, serving);
      }
      continue;
    }
    if (fits) fits = may_take_users_of(*plugin, fresh, removed, plugins);
    for (const auto* user : all_fresh) {
      if (user == &fresh && known == nullptr) break; // one that joins has the leases from its start
      if (fits) fits = may_move_under(*user, serving, fresh);
    }
    if (fits && goes && !handed_over) fits = is_no_twin_of(serving, fresh);
  }
  std::size_t retained = 0; // each time that it was added, it began to count anew
  for (const auto& plugin : plugins.parting()) {
    const auto& leaves = plugin->serving();
    if (fits && !handed_over && (leaves.state() == PluginState::Draining || leaves.given_up()))
      fits = is_no_twin_of(leaves, fresh);
    if (plugin->name() == fresh.name()) retained += plugin->retained();
  }
  if (retained >= kRetainedMax)
    return refuse(RetainedMax, fresh.name(), {std::to_string(retained)});
  return fits;
}

} // namespace switchyard::host
