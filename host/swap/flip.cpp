#include <host/plugin/plugin_set.hpp>
#include <host/services/services.hpp>
#include <host/swap/flip.hpp>
#include <host/swap/real_time.hpp>
#include <host/swap/swap_records.hpp>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace switchyard::host {
namespace {

using enum RefusalCode;

/// A generation that wants to let go of an interface before another provider gets its calls.
struct Edge {
  const Instance* user;
  std::string interface;
};

/// Not only of those that serve: a reload has others at work beside them. One that drains keeps
/// no provider.
std::vector<Edge> edges_to_drain(const Generations& provider, const PluginSet& plugins) {
  std::vector<Edge> edges;
  const auto* provided = provider.serving().manifest();
  if (provided == nullptr) return edges;
  const auto collect = [&](const Instance& user) {
    if (user.state() < PluginState::Started || user.state() >= PluginState::Draining) return;
    for (const auto& required : user.manifest()->requires_) {
      if (required.on_swap == OnSwap::DrainFirst && provides(*provided, required.interface))
        edges.push_back({&user, required.interface});
    }
  };
  for (const auto* some : {&plugins.plugins(), &plugins.joining()}) {
    for (const auto& plugin : *some) {
      if (plugin.get() != &provider) plugin->each(collect);
    }
  }
  return edges;
}

/// Keeps those users from the interfaces of `provider`, while it lives.
class EdgesHeld {
public:
  EdgesHeld(const SwapSurroundings& around, const Generations& provider)
      : interfaces_{around.services.interfaces}, edges_{edges_to_drain(provider, around.plugins)} {}

  ~EdgesHeld() {
    for (std::size_t at = 0; at < held_; ++at)
      interfaces_.release_hold(&edges_[at].user->services(), edges_[at].interface);
  }

  EdgesHeld(const EdgesHeld&) = delete;
  EdgesHeld& operator=(const EdgesHeld&) = delete;

  /// The next one that does not let go until `deadline`; null when all others have.
  [[nodiscard]] const Edge* hold(Interfaces::Clock::time_point deadline) {
    while (held_ < edges_.size()) {
      const auto& edge = edges_[held_++];
      if (!interfaces_.hold(&edge.user->services(), edge.interface, deadline)) return &edge;
    }
    return nullptr;
  }

private:
  Interfaces& interfaces_;
  const std::vector<Edge> edges_;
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
OrRefusal<Flipped> switch_over(const SwapSurroundings& around, Generations& plugin) {
  using std::chrono::steady_clock;
  const RealTime unpreempted;
  const auto begun = steady_clock::now();
  if (auto changed = change_hands(around, plugin); !changed) return changed.error();
  // A reload does this later: another plugin may be about to provide what this one drops.
  if (auto* before = plugin.warm()) before->give_no_leases();
  around.plugins.reroute();
  around.switch_routes();
  const auto took = steady_clock::now() - begun;
  return Flipped{std::chrono::duration_cast<std::chrono::microseconds>(took), unpreempted.raised()};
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

  EdgesHeld edges{around, plugin};
  const auto deadline = Interfaces::Clock::now() + around.config.limits.control_timeout;
  if (const auto* edge = edges.hold(deadline)) {
    return refuse(NotDrainedFirst, plugin.name(), {edge->interface, edge->user->name()});
  }

  if (auto taken = fresh.take_registrations(replaces ? &before : nullptr); !taken) return taken;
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
  EdgesHeld edges{around, plugin};
  // One that does not let go may hang in the very generation that is to leave.
  const auto deadline = Interfaces::Clock::now() + around.config.limits.control_timeout;
  while (edges.hold(deadline) != nullptr) {
  }
  plugin.warm()->take_registrations_back(plugin.serving()); // its keys were kept
  static_cast<void>(plugin.warm()->publish());              // and its place
  plugin.serving().give_no_leases();
  plugin.demote();
}

OrRefusal<Flipped> flip(const SwapSurroundings& around, Generations& plugin) {
  const auto can_be_undone = plugin.serving().state() == PluginState::Serving;
  const auto flipped = switch_over(around, plugin);
  if (!flipped) return flipped;

  auto& fresh = plugin.serving();
  fresh.announce();
  const auto stuck = around.follow_plugins();
  if (!stuck || !can_be_undone) return flipped;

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
  put_in_place(around, plugin, around.records.taken_back(plugin.config(), around.config));
}

void commit(
    const SwapSurroundings& around, Generations& plugin, const Instance* before, bool rolled_back) {
  put_in_place(
      around, plugin, around.records.committed(plugin, before, around.config, rolled_back));
}

} // namespace switchyard::host
