#include <host/plugin/generations.hpp>
#include <host/plugin/plugin_set.hpp>
#include <host/swap/canary.hpp>
#include <host/swap/candidate.hpp>
#include <host/swap/flip.hpp>
#include <host/swap/hand_over.hpp>
#include <host/swap/probation.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/trial.hpp>

#include <algorithm>
#include <string>

namespace switchyard::host {
namespace {

using enum RefusalCode;

/// How often it must say in a row that it is well before it serves.
constexpr int kHealthChecks = 3;

} // namespace

OrRefusal<void>
may_follow(const SwapSurroundings& around, const Generations& plugin, bool with_canary) {
  auto fits = with_canary ? Canary::possible(plugin) : OrRefusal<void>{};
  if (fits && HandOver::needed(plugin)) fits = HandOver::possible(plugin);
  if (fits) fits = around.records.no_step_back(plugin.name(), plugin.candidate()->sha256());
  // Last: the file of another plugin would be told to give its protocols other names.
  return fits ? around.plugins.fits(plugin) : fits;
}

OrRefusal<void> stays_registrar(const Generations& plugin) {
  const auto& before = plugin.serving();
  if (before.state() != PluginState::Serving) return {};
  const auto& had = before.manifest()->provides;
  for (const auto& has : plugin.candidate()->manifest()->provides) {
    const auto was = std::ranges::find(had, has.interface, &ProvidedInterface::interface);
    if (has.registrar || was == had.end() || !was->registrar) continue;
    const auto keys = before.services().shared.journal.registered_with(has.interface);
    if (!keys.empty())
      return refuse(RegistrarDropped, plugin.name(), {has.interface, keys.front()});
  }
  return {};
}

OrRefusal<void>
try_out(const SwapSurroundings& around, const SwapConfig& limits, Instance& fresh, bool dry_run) {
  if (auto probed = fresh.probe(); !probed) return probed;
  if (!dry_run && fresh.origin().config.isolation == Isolation::Process) return {};
  return fresh.rehearse([&](const ServedCode& code) {
    return prove_answers(around, limits, code, fresh.generation(), {});
  });
}

OrRefusal<void> begin_work(Generations& plugin, HandOver* hand_over) {
  if (auto stays = stays_registrar(plugin); !stays) return stays;
  auto& candidate = *plugin.candidate();
  const auto active = hand_over != nullptr ? hand_over->forward() : candidate.activate();
  if (active && !candidate.unbound().empty())
    return refuse(Unbound, plugin.name(), {candidate.unbound().front()});
  return active;
}

OrRefusal<void> prove_well(Instance& fresh) {
  for (int check = 0; check < kHealthChecks; ++check) {
    const auto well = fresh.health();
    if (well) continue;
    if (well.error().code == CallHung) fresh.give_up(well.error().text);
    return well;
  }
  return {};
}

OrRefusal<void> still_runs(const Instance& fresh) {
  const auto end = last_end(fresh);
  if (end.empty()) return {};
  return refuse(EndedBeforeFlip, fresh.name(), {std::to_string(fresh.generation()), end});
}

Refusal withdraw(
    const SwapSurroundings& around, Generations& plugin, HandOver& hand_over, const Refusal& why) {
  const auto back = hand_over.back();
  if (back) return why;
  auto& lost = plugin.serving();
  const auto number = std::to_string(lost.generation());
  const auto said = [&](const char* advice) {
    return refuse(NotGoneOn, plugin.name(), {number, back.error().text, advice, why.text});
  };
  lost.mark_lost(said("").text);
  if (const auto stuck = reroute(around); !lost.code_stays())
    stuck ? lost.give_up(*stuck) : lost.fail(said(""));
  auto refusal = said( // only now, for it may have been given up in its stop()
      lost.code_stays() ? ": restart the server"
                        : ": mend that and swap again, or restart the server");
  lost.mark_lost(refusal.text);
  return refusal;
}

} // namespace switchyard::host
