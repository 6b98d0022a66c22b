#pragma once

#include <host/plugin/refusal.hpp>
#include <host/swap/surroundings.hpp>

#include <chrono>
#include <optional>
#include <string>

namespace switchyard::host {

class Generations;
class Instance;

/// Leases and loops lead to whoever serves now. The sentence of a loop that does not follow.
[[nodiscard]] std::optional<std::string> reroute(const SwapSurroundings& around);

/// The candidate of `plugin` takes over what the generation that serves has registered with others,
/// leases on its interfaces, and its role; that one is warm then. New connections still go to the
/// warm one, and the log does not know yet (Instance::announce()). On failure all is as before.
[[nodiscard]] OrRefusal<void> change_hands(const SwapSurroundings& around, Generations& plugin);

/// Undoes it: the warm generation has it all again, and the one after it leaves.
void change_hands_back(const SwapSurroundings& around, Generations& plugin);

struct Flipped {
  std::chrono::microseconds took{0};
  bool real_time = false; ///< it was given that priority: RealTime
};

/// The candidate of `plugin` takes the place of the generation that serves, which is warm then:
/// change_hands(), and new connections, each in one step. Tells how these went, and returns when no
/// loop is on its way to the warm one any more. On failure all is as before, but for a candidate
/// that a stuck loop may still lead to.
[[nodiscard]] OrRefusal<Flipped> flip(const SwapSurroundings& around, Generations& plugin);

/// The warm generation serves again, and the one after it leaves. False when a loop that is stuck
/// may still lead to that one.
[[nodiscard]] bool flip_back(const SwapSurroundings& around, Generations& plugin);

/// The generation of `plugin` that was on trial has not passed: the one that serves stays, for the
/// next reload and start as well, even if the file that plugins.toml names is the other one's.
void revert(const SwapSurroundings& around, Generations& plugin);

/// The generation of `plugin` that serves stays, after one that served (null: none did): the next
/// start knows it, and whether the operator has `rolled_back` from that one.
void commit(
    const SwapSurroundings& around,
    Generations& plugin,
    const Instance* before,
    bool rolled_back = false);

} // namespace switchyard::host
