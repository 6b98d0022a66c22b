#include <host/plugin/plugin_set.hpp>
#include <host/services/services.hpp>
#include <host/swap/flip.hpp>
#include <host/swap/real_time.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/users.hpp>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace switchyard::host {
namespace {

using enum RefusalCode;

/// Keeps the consumers that want to let go of a provider first from its interfaces, while it lives.
class EdgesHeld {
public:
  EdgesHeld(Interfaces& interfaces, std::vector<InterfaceUser> users)
      : interfaces_{interfaces}, users_{std::move(users)} {}

  ~EdgesHeld() {
    for (std::size_t at = 0; at < held_; ++at)
      interfaces_.release_hold(owner(users_[at]), users_[at].interface);
  }

  EdgesHeld(const EdgesHeld&) = delete;
  EdgesHeld& operator=(const EdgesHeld&) = delete;

  /// The next one that does not let go until `deadline`; null when all others have.
  [[nodiscard]] const InterfaceUser* hold(Interfaces::Clock::time_point deadline) {
    while (held_ < users_.size()) {
      const auto& user = users_[held_++];
      if (!interfaces_.hold(owner(user), user.interface, deadline)) return &user;
    }
    return nullptr;
  }

private:
  static const void* owner(const InterfaceUser& user) { return &user.plugin->serving().services(); }

  Interfaces& interfaces_;
  const std::vector<InterfaceUser> users_;
  std::size_t held_ = 0;
};

/// A reload is told what stands in the place of the library that plugins.toml names.
void put_in_place(const SwapSurroundings& around, Generations& plugin, const std::string& path) {
  auto config = plugin.config();
  config.swapped = path;
  plugin.configure(std::move(config));
  const auto said = std::ranges::find(around.config.plugins, plugin.name(), &PluginConfig::name);
  if (said != around.config.plugins.end()) said->swapped = path;
}

/// Leases and registrations, then new connections. In between the plugin is half swapped and locks
/// are held that loops take too: on busy processors it must not wait there for its next turn.
OrRefusal<std::chrono::microseconds>
switch_over(const SwapSurroundings& around, Generations& plugin) {
  using std::chrono::steady_clock;
  const RealTime unpreempted;
  const auto begun = steady_clock::now();
  if (auto changed = change_hands(around, plugin); !changed) return changed.error();
  around.plugins.reroute();
  around.switch_routes();
  return std::chrono::duration_cast<std::chrono::microseconds>(steady_clock::now() - begun);
}

} // namespace

std::optional<std::string> reroute(const SwapSurroundings& around) {
  around.plugins.reroute();
  return around.follow_plugins();
}

OrRefusal<void> change_hands(const SwapSurroundings& around, Generations& plugin) {
  auto& before = plugin.serving();
  auto& fresh = *plugin.candidate();
  const auto serves = before.state() == PluginState::Serving;
  const auto replaces = plugin.in_use();

  EdgesHeld edges{around.services.interfaces, users_of(plugin, around.plugins, OnSwap::DrainFirst)};
  const auto deadline = Interfaces::Clock::now() + around.config.limits.control_timeout;
  if (const auto* user = edges.hold(deadline)) {
    return refuse(NotDrainedFirst, plugin.name(), {user->interface, user->plugin->name()});
  }

  if (replaces) {
    if (auto taken = fresh.take_registrations(&before); !taken) return taken;
  }
  if (auto published = fresh.publish_quietly(); !published) {
    if (serves) {
      before.stand_aside();
      static_cast<void>(before.publish()); // its place was kept
    }
    if (replaces) before.take_registrations_back(fresh);
    return published;
  }
  plugin.promote();
  return {};
}

void change_hands_back(const SwapSurroundings& around, Generations& plugin) {
  EdgesHeld edges{around.services.interfaces, users_of(plugin, around.plugins, OnSwap::DrainFirst)};
  // One that does not let go may hang in the very generation that is to leave.
  const auto deadline = Interfaces::Clock::now() + around.config.limits.control_timeout;
  while (edges.hold(deadline) != nullptr) {
  }
  plugin.warm()->take_registrations_back(plugin.serving()); // its keys were kept
  static_cast<void>(plugin.warm()->publish());              // and its place
  plugin.demote();
}

OrRefusal<std::chrono::microseconds> flip(const SwapSurroundings& around, Generations& plugin) {
  const auto can_be_undone = plugin.serving().state() == PluginState::Serving;
  const auto took = switch_over(around, plugin);
  if (!took) return took;

  auto& fresh = plugin.serving();
  fresh.announce();
  const auto stuck = around.follow_plugins();
  if (!stuck || !can_be_undone) return took;

  change_hands_back(around, plugin);
  static_cast<void>(reroute(around)); // the stuck loop finds the old routes when it goes on
  fresh.give_up("a loop that is stuck may still lead to it");
  return refuse(LoopStuck, plugin.name(), {*stuck});
}

bool flip_back(const SwapSurroundings& around, Generations& plugin) {
  change_hands_back(around, plugin);
  const bool followed = !reroute(around); // before anything waits for the disk
  revert(around, plugin);
  return followed;
}

void revert(const SwapSurroundings& around, Generations& plugin) {
  put_in_place(around, plugin, around.records.taken_back(plugin.name()));
}

void commit(
    const SwapSurroundings& around, Generations& plugin, const Instance* before, bool rolled_back) {
  put_in_place(
      around, plugin, around.records.committed(plugin, before, around.config.host, rolled_back));
}

} // namespace switchyard::host
