#include <host/plugin/plugin_set.hpp>
#include <host/services/services.hpp>
#include <host/swap/candidate.hpp>
#include <host/swap/hand_over.hpp>
#include <host/swap/losses.hpp>
#include <host/swap/swap_plan.hpp>
#include <host/swap/trial.hpp>
#include <host/swap/unloading.hpp>
#include <host/swap/users.hpp>

#include <boost/json/array.hpp>

#include <string_view>

namespace switchyard::host {

namespace json = boost::json;

namespace {

json::object brief(const Instance& generation) {
  json::object object{
      {"generation", generation.generation()},
      {"library", generation.library()},
      {"sha256", generation.sha256()}};
  if (const auto* manifest = generation.manifest(); manifest != nullptr) {
    object["version"] = manifest->version;
    json::array protocols;
    for (const auto& protocol : manifest->protocols)
      protocols.emplace_back(protocol.name);
    object["protocols"] = std::move(protocols);
    json::array trials;
    for (const auto& protocol : trials_of(generation))
      trials.emplace_back(protocol);
    object["trials"] = std::move(trials);
  }
  return object;
}

constexpr std::string_view word(OnSwap on_swap) {
  constexpr std::string_view kWords[] = {"rebind", "restart", "drain_first", "pin"};
  return kWords[static_cast<std::size_t>(on_swap)];
}

} // namespace

OrRefusal<json::object> plan_swap(
    const SwapSurroundings& around,
    Generations& plugin,
    const std::string& library,
    bool with_canary,
    const std::function<std::optional<Refusal>()>& not_now) {
  auto& fresh = plugin.prepare(plugin.file(library));
  auto judged = fresh.verify();
  if (judged) judged = may_follow(around, plugin, with_canary);
  if (judged) judged = stays_registrar(plugin);
  if (judged) judged = try_out(around, around.config.swap, fresh, true);
  const auto to = brief(fresh);
  const auto one_way = judged && HandOver::needed(plugin) && HandOver::one_way(plugin);
  const auto losses = judged ? foresee_losses(plugin, around.plugins) : std::nullopt;
  const auto dependents = users_of(plugin, around.plugins, &fresh);
  const auto later = judged ? not_now() : std::nullopt;
  plugin.discard();
  if (!judged) return judged.error();

  const auto& serving = plugin.serving();
  json::object plan{
      {"plugin", plugin.name()}, {"from", brief(serving)}, {"to", to}, {"one_way", one_way}};
  if (losses) plan["warnings"] = json::array{*losses};
  json::array users;
  for (const auto& user : dependents) {
    users.emplace_back(json::object{
        {"plugin", user.plugin->name()},
        {"interface", user.interface},
        {"optional", user.optional},
        {"on_swap", word(user.on_swap)}});
  }
  json::array registrations;
  if (const auto* manifest = serving.manifest(); manifest != nullptr) {
    for (const auto& provided : manifest->provides) {
      for (const auto& each : around.services.journal.registered_with(provided.interface))
        registrations.emplace_back(provided.interface + ' ' + each);
    }
  }
  plan["dependents"] = std::move(users);
  plan["registrations"] = std::move(registrations);
  const auto serves = serving.state() == PluginState::Serving;
  const auto own = serves ? around.services.journal.registrations_of(&serving.services())
                          : std::vector<std::string>{};
  plan["registers_with"] = json::array(own.begin(), own.end());
  plan["connections"] = serves ? serving.services().connections.load() : 0;
  const auto unloading = foresee_unloading(plugin, around.services.interfaces);
  plan["unload"] = {
      {"expected", unloading.doubts.empty()},
      {"doubts", json::array(unloading.doubts.begin(), unloading.doubts.end())},
      {"ends_first", json::array(unloading.ends_first.begin(), unloading.ends_first.end())}};
  json::array stayed;
  for (const auto& generation : plugin.leaving()) {
    if (generation->code_stays()) stayed.emplace_back(generation->why());
  }
  plan["stayed_in_memory"] = std::move(stayed);
  plan["not_now"] = later ? later->text : std::string{};
  return plan;
}

} // namespace switchyard::host
