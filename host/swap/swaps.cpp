#include <host/plugin/plugin_set.hpp>
#include <host/plugin/source.hpp>
#include <host/plugin/verify.hpp>
#include <host/services/services.hpp>
#include <host/swap/departure.hpp>
#include <host/swap/swap_plan.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>
#include <host/swap/users.hpp>

#include <algorithm>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;

namespace {

using enum RefusalCode;

json::object no_such(const std::string& name) {
  return failure("no plugin is named '" + name + "' in the configuration");
}

std::string said(const Instance& generation) {
  return "generation " + std::to_string(generation.generation());
}

/// What a generation that leaves still has.
std::string waited_for(const Instance& generation) {
  auto text = std::to_string(generation.services().connections) + " connections";
  if (const auto calls = generation.calls(); calls != 0)
    text += " and " + std::to_string(calls) + " calls through other plugins";
  return text;
}

/// As by a script that tries again: the version on probation would become the one to go back to.
std::optional<Refusal> said_twice(const Generations& plugin, std::string_view sha256) {
  const auto* before = plugin.warm();
  const auto& serving = plugin.serving();
  if (before == nullptr || before->sha256() == sha256 || serving.sha256() != sha256)
    return std::nullopt;
  return refuse(
      SwappedAlready,
      plugin.name(),
      {std::to_string(serving.generation()), before->manifest()->version});
}

} // namespace

ControlReply Swaps::swap(
    const std::string& name, const std::string& library, std::optional<CanaryTerms> canary) {
  auto* plugin = around_.plugins.find(name);
  if (plugin == nullptr) return no_such(name);
  if (held_) return failure(refuse(ReloadUnderWay, name, {}).text);
  if (const auto refusal = no_swap_now(*plugin)) return failure(refusal->text);
  auto origin = plugin->file(library);
  if (const auto open = swap_of(plugin)) { // a file that cannot serve is not to end its window
    const auto path = source_of(around_.config.host, origin.config);
    const auto judged = judge_library(
        {name, path, "the command line"}, origin.config, around_.config.at(origin.config.place));
    if (!judged) return failure(judged.error().text);
    open->look_once_more();
    if (const auto refusal = said_twice(*plugin, *judged)) return failure(refusal->text);
  }
  return begin(*plugin, std::move(origin), canary, {})->reply();
}

ControlReply Swaps::plan(const std::string& name, const std::string& library, bool canary) {
  auto* plugin = around_.plugins.find(name);
  if (plugin == nullptr) return no_such(name);
  if (!wanted_) return failure(refuse(ServerEnds, name, {}).text);
  if (held_) return failure(refuse(ReloadUnderWay, name, {}).text);
  if (plugin->candidate() != nullptr) return failure(refuse(SwapUnderWay, name, {}).text);
  auto plan =
      plan_swap(around_, *plugin, library, canary, [&] { return not_this_one_now(*plugin); });
  if (!plan) return failure(plan.error().text);
  const std::string sha256{plan->at("to").at("sha256").as_string()};
  auto refusal = no_swap_now(*plugin);
  if (!refusal) refusal = said_twice(*plugin, sha256);
  if (refusal) (*plan)["not_now"] = refusal->text;
  if (const auto known = around_.records.held_against(name, sha256)) warn(*plan, *known);
  return *std::move(plan);
}

ControlReply Swaps::take_back(const std::string& name) {
  auto* plugin = around_.plugins.find(name);
  if (plugin == nullptr) return no_such(name);
  const auto open = swap_of(plugin);
  // A restart has brought no version, and the generation before it has had another provider.
  if (!open || (open->restarts() && open->in_window())) return go_back(*plugin);
  if (open->in_window() || open->in_canary()) return open->take_back();
  return failure(refuse(SwapUnderWay, name, {}).text);
}

/// To the version that is kept as the one before.
ControlReply Swaps::go_back(const Generations& plugin) {
  const auto& name = plugin.name();
  const auto before = around_.records.before(name);
  if (!before) { // the command may have waited behind the look that has taken the first swap back
    const auto undone = last(name)["result"] == json::string{passed(SwapPhase::RolledBack)};
    return failure(before.error().text + (undone ? "; its last swap is rolled back already" : ""));
  }
  // Who has seen that one go wrong may not have seen it leave.
  const auto undone = around_.records.exchange_undone(name, "");
  if (const auto& serving = plugin.serving();
      !undone.empty() && serving.state() == PluginState::Serving)
    return failure(refuse(TakenBackAlready, name, {undone, serving.manifest()->version}).text);
  if (const auto& table = plugin.config(); !table.sha256.empty()) {
    if (const auto kept = sha256_of(*before); kept && *kept != table.sha256)
      return failure(refuse(PinnedToAnother, name, {*kept, around_.config.at(table.place)}).text);
  }
  auto reply = swap(name, *before);
  // To where the operator has once come from is a swap as any other, and is watched.
  if (!reply.ended() && !around_.records.rolled_back(name)) current_.at(&plugin)->be_rollback();
  return reply;
}

ControlReply Swaps::call_off(const std::string& name) {
  auto* plugin = around_.plugins.find(name);
  if (plugin == nullptr) return no_such(name);
  const auto open = swap_of(plugin);
  if (open && open->in_canary()) return open->take_back();
  if (open && !open->in_window()) return failure(refuse(NoCanaryYet, name, {}).text);
  return failure(refuse(NothingToCallOff, name, {name}).text);
}

json::object Swaps::last(std::string_view name) const {
  const auto* plugin = around_.plugins.find(name);
  if (const auto open = swap_of(plugin)) {
    if (open->in_canary()) return {{"result", "canary"}};
    return {{"result", open->in_window() ? "window" : "under way"}};
  }
  const auto ended = outcomes_.find(plugin);
  return ended == outcomes_.end() ? json::object{} : ended->second;
}

std::optional<Refusal> Swaps::not_now(std::string_view name, const SwapConfig& limits) const {
  const auto* plugin = around_.plugins.find(name);
  return plugin == nullptr ? std::nullopt : not_now(*plugin, limits);
}

std::optional<std::string> Swaps::open() const {
  if (current_.empty()) return std::nullopt;
  const auto& [plugin, swap] = *current_.begin();
  return "plugin " + plugin->name() + ' ' +
         (swap->in_window() ? "is in its rollback window" : "is being swapped");
}

void Swaps::hold(bool held) noexcept {
  held_ = held;
}

void Swaps::restart_users(const Generations& provider) {
  restart_users(provider, provider.warm(), [this, &provider](const Refusal& why) {
    around_.services.log.write(provider.name(), SY_LOG_ERROR, why.text);
  });
}

void Swaps::forget(const Generations& plugin) {
  outcomes_.erase(&plugin);
}

void Swaps::end(const std::function<void()>& stepped) {
  while (const auto restart = awaited_restart()) {
    restart->step();
    if (stepped) stepped();
  }
  for (const auto& [plugin, swap] : decltype(current_){current_})
    swap->look_once_more();
  wanted_.reset();
  while (!current_.empty()) {
    const auto& [plugin, swap] = *current_.begin();
    const auto kept = swap;
    kept->happen(SwapEvent::Ending, refuse(ServerEnds, plugin->name(), {}));
  }
}

/// One that has not flipped while its provider is in its window: if it fails, so would the next
/// start with that provider. Else null.
std::shared_ptr<Swap> Swaps::awaited_restart() const {
  const auto is_judged = [this](const Generations* other) {
    const auto open = swap_of(other);
    return open && open->in_window() && !open->restarts();
  };
  for (const auto& [plugin, swap] : current_) {
    if (swap->restarts() && !swap->in_window() &&
        std::ranges::any_of(around_.plugins.related(*plugin), is_judged))
      return swap;
  }
  return nullptr;
}

/// That has not ended; else null.
std::shared_ptr<Swap> Swaps::swap_of(const Generations* plugin) const {
  const auto found = current_.find(plugin);
  return found == current_.end() ? nullptr : found->second;
}

SwapStanding Swaps::standing(const Generations& plugin) const {
  SwapStanding standing{
      .name = plugin.name(),
      .phase = std::nullopt,
      .live = plugin.live(),
      .retained = plugin.retained(),
      .leaving = {},
      .registered_for_good = {},
      .pinned = {}};
  if (const auto open = swap_of(&plugin)) standing.phase = open->phase();
  for (const auto& generation : plugin.leaving()) {
    const auto state = generation->state();
    if (state != PluginState::Draining && state != PluginState::Quiesced) continue;
    standing.leaving.push_back(said(*generation) + ": " + waited_for(*generation));
  }
  if (plugin.serving().state() == PluginState::Serving) {
    standing.registered_for_good =
        around_.services.journal.not_exchangeable(&plugin.serving().services());
    for (const auto& user : users_of(plugin, around_.plugins, OnSwap::Pin))
      standing.pinned = {user.interface, user.plugin->name()};
  }
  return standing;
}

std::optional<Refusal> Swaps::not_now(const Generations& plugin, const SwapConfig& limits) const {
  if (!wanted_) return refuse(ServerEnds, plugin.name(), {});
  return host::not_now(standing(plugin), related(plugin), limits);
}

std::vector<SwapStanding> Swaps::related(const Generations& plugin) const {
  std::vector<SwapStanding> all;
  for (const auto* other : around_.plugins.related(plugin))
    all.push_back(standing(*other));
  return all;
}

/// What keeps a user from being swapped that would be restarted, at first or second hand.
std::optional<Refusal> Swaps::no_restart_now(const Generations& provider) const {
  std::vector<const Instance*> serving;
  for (const auto& plugin : around_.plugins.plugins()) {
    if (plugin->in_use()) serving.push_back(&plugin->serving());
  }
  for (const auto* user : restarted_with(provider, serving)) {
    const auto& plugin = *around_.plugins.find(user->name());
    if (const auto refusal = host::not_now(standing(plugin), {}, around_.config.swap))
      return refuse(NotRestartable, provider.name(), {refusal->text});
  }
  return std::nullopt;
}

/// Unlike a reload, a swap is undone when a loop does not follow, and its code could never leave.
std::optional<Refusal> Swaps::no_swap_now(const Generations& plugin) const {
  if (auto refusal = not_now(plugin, around_.config.swap)) return refusal;
  if (auto refusal = no_restart_now(plugin)) return refusal;
  if (const auto stuck = around_.stuck_loop())
    return refuse(SwapStuckLoop, plugin.name(), {*stuck});
  return std::nullopt;
}

/// For what its candidate uses and provides, which is known once that is verified.
std::optional<Refusal> Swaps::not_this_one_now(const Generations& plugin) const {
  if (auto busy = busy_relative(plugin.name(), related(plugin))) return busy;
  return no_restart_now(plugin);
}

/// Begins a swap; an open window of the same plugin ends.
std::shared_ptr<Swap> Swaps::begin(
    Generations& plugin,
    PluginOrigin origin,
    std::optional<CanaryTerms> canary,
    std::vector<WhenRefused> failed) {
  if (const auto open = swap_of(&plugin)) open->happen(SwapEvent::Superseded);
  OtherSwaps others{
      .in_the_way = [this, &plugin] { return not_this_one_now(plugin); },
      .restart_users =
          [this, &plugin](const Instance* before, const WhenRefused& refused) {
            restart_users(plugin, before, refused);
          },
      .depart = [this, &plugin](Instance& generation) { depart(plugin, generation); },
      .ended =
          [this, &plugin](json::object outcome, std::uint32_t generation) {
            note_end(plugin, std::move(outcome), generation);
          }};
  auto begun = std::make_shared<Swap>(
      around_, std::move(others), plugin, std::move(origin), canary, std::move(failed));
  current_[&plugin] = begun;
  begun->post_step();
  return begun;
}

/// Puts a new generation, of the same file, in the place of each user that wants it so, also if it
/// has used only the generation `before`. `failed` is told of one for which that did not work.
void Swaps::restart_users(
    const Generations& provider, const Instance* before, const WhenRefused& failed) {
  std::vector<const Generations*> begun;
  for (const auto& user : users_of(provider, around_.plugins, OnSwap::Restart, before)) {
    if (std::ranges::find(begun, user.plugin) != begun.end()) continue;
    begun.push_back(user.plugin);
    std::vector<WhenRefused> told{[failed, &user = *user.plugin, &provider](const Refusal& why) {
      failed(refuse(NotRestarted, provider.name(), {user.name(), why.text}));
    }};
    if (const auto under_way = swap_of(user.plugin)) {
      under_way->failed().push_back(told.front());
      if (under_way->phase() <= SwapPhase::Start) continue; // it will find the one that serves
      told = std::exchange(under_way->failed(), {});
      const auto number = std::to_string(under_way->generation());
      if (!under_way->in_window())
        under_way->happen(
            SwapEvent::Refused,
            refuse(RestartedAnew, user.plugin->name(), {number, provider.name()}));
    }
    auto& plugin = *around_.plugins.find(user.plugin->name());
    begin(plugin, plugin.again(), std::nullopt, std::move(told));
  }
}

void Swaps::depart(Generations& plugin, Instance& generation) {
  host::depart(around_, plugin, generation, wanted_, [this, &plugin, &generation] {
    note_forced(plugin, generation);
  });
}

void Swaps::note_end(const Generations& plugin, json::object outcome, std::uint32_t generation) {
  outcomes_[&plugin] = std::move(outcome);
  for (const auto& leaving : plugin.leaving()) { // one that was given up does not depart
    if (leaving->generation() == generation) note_forced(plugin, *leaving);
  }
  current_.erase(&plugin);
}

/// What had to be done for `generation` goes into the outcome of the last swap.
void Swaps::note_forced(const Generations& plugin, const Instance& generation) {
  const auto outcome = outcomes_.find(&plugin);
  if (outcome == outcomes_.end() || generation.forced().empty()) return;
  outcome->second["left"] = said(generation) + ' ' + generation.forced();
}

} // namespace switchyard::host
