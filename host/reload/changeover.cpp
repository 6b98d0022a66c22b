#include <host/plugin/plugin_set.hpp>
#include <host/plugin/source.hpp>
#include <host/reload/changeover.hpp>
#include <host/swap/candidate.hpp>
#include <host/swap/flip.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>
#include <host/swap/trial.hpp>

#include <boost/algorithm/string/join.hpp>

#include <algorithm>
#include <utility>

namespace switchyard::host {
namespace {

/// It says that it is well, and answers in its protocols.
OrRefusal<void>
prove(const ReloadDraft& draft, Instance& generation, HandOver::Clock::duration paused = {}) {
  if (auto well = prove_well(generation); !well) return well;
  return prove_answers(
      draft.around.plugins, draft.next.swap, generation.served(), generation.generation(), paused);
}

ReloadFault promote(ReloadDraft& draft, const FreshPlugin& fresh) {
  if (fresh.joins) return draft.at(*fresh.wanted, fresh.generation->take_registrations(nullptr));
  const auto changed = change_hands(draft.around.plugins, *fresh.plugin);
  if (!changed) return draft.at(*fresh.wanted, changed);
  fresh.generation->announce();
  draft.changed.push_back(&fresh);
  return std::nullopt;
}

OrRefusal<void> hand_over(const ReloadDraft& draft, FreshPlugin& fresh) {
  auto done = begin_work(*fresh.plugin, fresh.hand_over.get());
  if (done) done = prove(draft, *fresh.generation, fresh.hand_over->pause());
  if (done) done = fresh.hand_over->in_time(draft.next.swap.pause);
  if (done) done = draft.records().before_flip(*fresh.plugin);
  return done;
}

/// An exclusive plugin comes last, for nobody serves while it is handed over. Those that did not
/// serve are called only once that has gone well, for nobody can undo what a call has done.
ReloadFault change_all_hands(ReloadDraft& draft) {
  FreshPlugin* exclusive = nullptr;
  std::vector<const FreshPlugin*> newcomers;
  for (auto& fresh : draft.fresh) {
    if (fresh.hand_over) {
      exclusive = &fresh;
    } else if (fresh.generation->origin().arrival == Arrival::Newcomer) {
      newcomers.push_back(&fresh);
    } else if (auto fault = promote(draft, fresh)) {
      draft.refused = &fresh;
      return fault;
    }
  }
  if (exclusive != nullptr) {
    if (auto fault = draft.at(*exclusive->wanted, hand_over(draft, *exclusive))) return fault;
  }
  for (const auto* fresh : newcomers) {
    if (auto fault = promote(draft, *fresh)) return fault;
  }
  return exclusive != nullptr ? promote(draft, *exclusive) : std::nullopt;
}

/// What the next start is to take.
void record(const ReloadDraft& draft) {
  for (const auto* fresh : draft.changed)
    commit(draft.around.plugins, *fresh->plugin, fresh->plugin->warm());
  for (const auto& name : draft.named) {
    draft.records().named(name);
    auto& plugin = *draft.plugins().find(name);
    plugin.serving().take_library(source_of(draft.config().host, plugin.config()));
  }
  for (const auto& plugin : draft.tables.removed)
    draft.records().removed(plugin);
  for (const auto& fresh : draft.fresh) { // it may have been taken out while no server ran
    if (fresh.joins) draft.records().added(fresh.name(), fresh.generation->sha256());
  }
}

/// A rollback or a quarantine needs one that is trusted then, when the file may be another.
void take_signatures(ReloadDraft& draft) {
  for (const auto& wanted : draft.next.plugins) {
    auto& serving = draft.plugins().find(wanted.name)->serving();
    if (wanted.trusted_keys.empty() || serving.state() != PluginState::Serving) continue;
    auto signature = signature_of({wanted.name, source_of(draft.next.host, wanted), {}});
    if (signature && *signature == serving.signature()) continue;
    const auto judged = signature
                            ? judge_library({wanted.name, serving.staged(), {}, *signature}, wanted)
                            : signature;
    if (judged) {
      serving.take_signature(*std::move(signature));
      draft.records().signed_anew(serving);
    } else if (says_nothing_of_the_file(judged.error())) {
      draft.warn(
          judged.error().text + "; if it is signed anew, reload again before its next swap, or "
                                "there is no way back to it");
    }
  }
}

/// Sees those out that nobody leads to any more. A loop that is stuck may: then they are retained
/// at the end of their drain, for none is stopped before every loop has had a turn.
void leave(const ReloadDraft& draft, const SeeOut& see_out) {
  const auto& around = draft.around.plugins;
  for (const auto* fresh : draft.changed) {
    auto& plugin = *fresh->plugin;
    draft.around.swaps.restart_users(plugin);
    if (plugin.warm() != nullptr) see_out(plugin, plugin.retire());
  }
  std::vector<Generations*> parting; // sweep() may come in between
  for (const auto& plugin : around.plugins.parting())
    parting.push_back(plugin.get());
  for (auto* plugin : parting) {
    if (std::ranges::find(draft.tables.removed, plugin->name()) == draft.tables.removed.end())
      continue;
    draft.around.swaps.forget(*plugin);
    if (plugin->serving().state() != PluginState::Serving) continue;
    plugin->serving().unbind_lasting();
    see_out(*plugin, plugin->serving());
  }
  around.plugins.sweep();
}

/// Those that join may have been called: in a flip that has failed, or by a registrar from which
/// nothing is withheld. True when such a call is left: then they need a drain, all of them, for it
/// may wait for another one.
bool turn_clients_away(const ReloadDraft& draft) {
  bool called = false;
  for (const auto& fresh : draft.fresh) {
    if (!fresh.joins || !is_at_work(fresh.generation->state())) continue;
    fresh.generation->unbind_lasting();
    called |= fresh.generation->calls() != 0;
  }
  return called;
}

} // namespace

/// One that may be one way comes last, for it writes at once.
ReloadFault put_on_trial(ReloadDraft& draft) {
  ReloadFault fault;
  draft.records().at_once([&] {
    for (const bool exclusive : {false, true}) {
      for (const auto& fresh : draft.fresh) {
        if (fresh.joins || (fresh.hand_over != nullptr) != exclusive) continue;
        const auto noted = draft.records().on_trial(*fresh.plugin, *fresh.wanted, draft.next.host);
        if (!noted) fault = draft.at(*fresh.wanted, noted);
      }
    }
  });
  return fault;
}

ReloadFault bring_up(ReloadDraft& draft, FreshPlugin& fresh) {
  auto& generation = *fresh.generation;
  if (fresh.joins) {
    auto done = generation.stand_by();
    if (done) done = generation.activate();
    if (done && !generation.unbound().empty())
      done = refuse(RefusalCode::Unbound, fresh.name(), {generation.unbound().front()});
    if (done) done = prove(draft, generation);
    if (done) done = generation.publish();
    return draft.at(*fresh.wanted, done);
  }
  auto done = generation.stand_by();
  if (done && !fresh.hand_over) done = begin_work(*fresh.plugin, nullptr);
  if (done && !fresh.hand_over) done = prove(draft, generation);
  return draft.at(*fresh.wanted, done);
}

ReloadFault flip_reload(ReloadDraft& draft, const SeeOut& see_out) {
  for (const auto& fresh : draft.fresh) { // others were brought up since, and no window follows
    if (auto fault = draft.at(*fresh.wanted, still_runs(*fresh.generation))) {
      draft.refused = &fresh;
      return fault;
    }
  }
  auto follow = draft.around.prepare(draft.next, draft.routes);
  if (!follow) return boost::join(follow.error(), "\n");
  if (auto fault = change_all_hands(draft)) return fault;

  // From here on nothing fails.
  for (const auto& plugin : draft.named)
    std::ranges::find(draft.next.plugins, plugin, &PluginConfig::name)->swapped.clear();
  draft.config() = draft.next;
  draft.plugins().follow();
  draft.warn((*follow)());
  for (const auto* fresh : draft.changed) { // only now have its old users had their last new client
    if (auto* before = fresh->plugin->warm()) before->give_no_leases();
  }
  draft.records().at_once([&] { record(draft); }); // before old code is called, which may crash
  take_signatures(draft);
  leave(draft, see_out);
  for (const auto& wanted : draft.next.plugins)
    draft.warn(draft.records().unsigned_before(wanted));
  if (const auto& unsaved = draft.records().unsaved(); !unsaved.empty()) draft.warn(unsaved);
  return std::nullopt;
}

std::string undo_reload(ReloadDraft& draft, const std::string& why, const SeeOut& see_out) {
  std::string lost;
  for (auto fresh = draft.changed.rbegin(); fresh != draft.changed.rend(); ++fresh) {
    auto& plugin = *(*fresh)->plugin;
    auto& unwanted = plugin.serving();
    if (plugin.warm() == nullptr) { // nobody has served before
      unwanted.fail(refuse(RefusalCode::NotReloaded, plugin.name(), {why}));
    } else {
      change_hands_back(draft.around.plugins, plugin);
      see_out(plugin, unwanted);
    }
  }
  // One that joins may have come in the place of one that serves.
  for (const auto& plugin : draft.plugins().plugins()) {
    if (plugin->serving().state() == PluginState::Serving) plugin->serving().reclaim_leases();
  }
  const auto called = turn_clients_away(draft);
  for (auto fresh = draft.fresh.rbegin(); fresh != draft.fresh.rend(); ++fresh) {
    auto& plugin = *fresh->plugin;
    if (fresh->joins) {
      if (called && is_at_work(fresh->generation->state())) {
        see_out(plugin, *fresh->generation);
      } else {
        fresh->generation->stop();
      }
      draft.plugins().part(plugin);
    } else if (fresh->hand_over) {
      const auto refusal = refuse(RefusalCode::NotReloaded, plugin.name(), {why});
      const auto said = withdraw(draft.around.plugins, plugin, *fresh->hand_over, refusal);
      if (said != refusal) lost = said.text;
    } else {
      plugin.discard();
    }
  }
  draft.records().at_once([&] {
    for (const auto& fresh : draft.fresh)
      draft.records().withdrawn(fresh.wanted->name);
  });
  return lost;
}

} // namespace switchyard::host
