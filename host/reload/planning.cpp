#include <host/config/rules.hpp>
#include <host/plugin/plugin_set.hpp>
#include <host/reload/overlap.hpp>
#include <host/reload/planning.hpp>
#include <host/reload/restarts.hpp>
#include <host/swap/losses.hpp>
#include <host/swap/swap_records.hpp>

#include <boost/algorithm/string/join.hpp>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace switchyard::host {
namespace {

/// What is exclusive is handed over, and one such plugin at a time: a second could only wait, and
/// nobody would serve meanwhile.
OrRefusal<void> plan_hand_over(const ReloadDraft& draft, FreshPlugin& fresh) {
  if (fresh.joins || !HandOver::needed(*fresh.plugin)) return {};
  for (const auto& other : draft.fresh) {
    if (other.hand_over) return refuse(RefusalCode::ReloadExclusive, fresh.name(), {other.name()});
  }
  fresh.hand_over = std::make_unique<HandOver>(*fresh.plugin);
  return HandOver::possible(*fresh.plugin);
}

std::vector<const Instance*> serving_afterwards(const ReloadDraft& draft) {
  std::vector<const Instance*> serving;
  for (const auto& wanted : draft.next.plugins) {
    if (const auto* fresh = draft.fresh_of(wanted)) {
      serving.push_back(fresh->generation);
    } else if (const auto& known = *draft.plugins().find(wanted.name); known.in_use()) {
      serving.push_back(&known.serving());
    }
  }
  return serving;
}

/// The answer says "restarted" of those that are in it for no other reason.
ReloadFault foresee_restarts(ReloadDraft& draft) {
  const auto serving = serving_afterwards(draft);
  for (const auto& fresh : draft.fresh) {
    if (fresh.joins) continue;
    const auto users = plan_restarts(*fresh.plugin, serving, draft.around, draft.next.swap);
    if (!users) {
      draft.refused = &fresh;
      return draft.at(*fresh.wanted, users.error());
    }
    for (const auto* user : *users)
      draft.change_of(user->name(), "restarted");
  }
  return std::nullopt;
}

/// Or the dry run would pass for the proof of a restart.
void foresee_untried(ReloadDraft& draft) {
  for (const auto& fresh : draft.fresh) {
    if (!fresh.generation->manifest()->exclusive) continue;
    if (!fresh.joins && fresh.plugin->serving().origin().config.config == fresh.wanted->config)
      continue;
    draft.warn(
        "plugin " + fresh.name() +
        " is exclusive: whether it can take what its new config names (a directory, say) shows "
        "only when it is to serve");
  }
}

/// How a config would name `address`, where none of `listeners` is any more: by its port, if that
/// is closed altogether. Empty: it is still served.
std::string unserved(const std::string& address, const std::vector<ListenerConfig>& listeners) {
  const auto port = address.substr(address.rfind(':'));
  if (port == ":0") return {};
  auto named = port;
  for (const auto& listener : listeners) {
    const auto& at = listener.address;
    if (at == address || at == "0.0.0.0" + port || at == "[::]" + port) return {};
    if (at.ends_with(port)) named = address;
  }
  return named;
}

/// A plugin may tell others where to come, as raft does by its `address`. Their connections go on,
/// so that nothing shows at once.
void foresee_unserved(ReloadDraft& draft) {
  for (const auto& listener : draft.config().listeners) {
    const auto named = unserved(listener.address, draft.next.listeners);
    if (named.empty()) continue;
    for (const auto& plugin : draft.next.plugins) {
      // At the end of a string, or as a number.
      const auto ends_by = [&](char end) { return plugin.config.find(named + end) != named.npos; };
      if (std::ranges::none_of(std::string_view{"\",}"}, ends_by)) continue;
      draft.warn(
          "no listener has " + listener.address + " any more, and the config of plugin " +
          plugin.name +
          " still names it or its port: if it sends others there, they will not reach this server");
    }
  }
}

/// What the flip would say of plugins that keep their version, and so the one before it.
void foresee_ways_back(ReloadDraft& draft) {
  for (const auto& wanted : draft.next.plugins) {
    if (draft.fresh_of(wanted) == nullptr) draft.warn(draft.records().unsigned_before(wanted));
  }
}

} // namespace

ReloadFault plan_reload(ReloadDraft& draft) {
  auto planned = draft.plugins().fits(draft.next);
  if (!planned) return describe(draft.next.file, {0, {}, planned.error().text});
  draft.routes = std::move(planned->routes);
  std::ranges::sort(draft.fresh, {}, [&](const FreshPlugin& fresh) {
    return std::ranges::find(planned->order, fresh.plugin);
  });
  const auto problems = draft.around.judge(draft.next, draft.routes, draft.warnings);
  if (!problems.empty()) return boost::join(problems, "\n");
  const auto told = doubts(draft.config());
  for (auto& doubt : doubts(draft.next)) {
    if (std::ranges::find(told, doubt) == told.end()) draft.warn(std::move(doubt));
  }
  foresee_unserved(draft);
  std::vector<const Instance*> all;
  for (const auto& fresh : draft.fresh)
    all.push_back(fresh.generation);
  for (auto& fresh : draft.fresh) {
    auto fits = may_overlap(*fresh.generation, all, draft.tables.removed, draft.plugins());
    if (fits) fits = plan_hand_over(draft, fresh);
    if (fits) fits = draft.records().no_step_back(fresh.name(), fresh.generation->sha256());
    if (auto fault = draft.at(*fresh.wanted, fits)) return fault;
    draft.warn(foresee_losses(*fresh.plugin, draft.plugins().dispatch()->routes, draft.routes));
  }
  if (auto fault = foresee_restarts(draft)) return fault;
  if (draft.dry_run) {
    foresee_untried(draft);
    foresee_ways_back(draft);
  }
  return std::nullopt;
}

} // namespace switchyard::host
