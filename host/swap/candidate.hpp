#pragma once

#include <host/plugin/refusal.hpp>
#include <host/swap/surroundings.hpp>

#include <string_view>

namespace switchyard::host {

class Generations;
class HandOver;
class Instance;

/// Whether the candidate of `plugin`, which is verified, can follow the one that serves, and has a
/// place among the others.
[[nodiscard]] OrRefusal<void>
may_follow(const SwapSurroundings& around, const Generations& plugin, bool with_canary);

/// Refuses a candidate with which what is registered with the one that serves would be bound
/// nowhere.
[[nodiscard]] OrRefusal<void> stays_registrar(const Generations& plugin);

/// `fresh`, which is verified, in processes that end again: whether it loads and takes its
/// configuration, and whether it starts, and perhaps answers, as far as it can do that alone. An
/// isolated one shows the latter in its own process, unless this is a `dry_run`, which has none.
[[nodiscard]] OrRefusal<void>
try_out(const SwapSurroundings& around, const SwapConfig& limits, Instance& fresh, bool dry_run);

/// Follows the refusal of a file that plugins.toml names: no start rehearses what it loads.
inline constexpr std::string_view kNextStartTakesIt =
    "; the next start will try this file too: where the fault is its own, put back the one that "
    "serves";

/// The candidate of `plugin`, which has started, begins its work; an exclusive one by `hand_over`
/// (else null). It has everything that others have registered, or is refused.
[[nodiscard]] OrRefusal<void> begin_work(Generations& plugin, HandOver* hand_over);

/// `fresh` says three times in a row that it is well. After a call that hangs it is given up.
[[nodiscard]] OrRefusal<void> prove_well(Instance& fresh);

/// Refuses an isolated `fresh` of which a process has ended, also if another has been started.
[[nodiscard]] OrRefusal<void> still_runs(const Instance& fresh);

/// Ends the candidate because of `why`, and the generation that serves goes on. What is said of it:
/// `why`, or more when that has let go and cannot go on, which leaves nobody to serve.
[[nodiscard]] Refusal withdraw(
    const SwapSurroundings& around, Generations& plugin, HandOver& hand_over, const Refusal& why);

} // namespace switchyard::host
