#include <host/plugin/plugin_set.hpp>
#include <host/swap/canary.hpp>
#include <host/swap/hand_over.hpp>

#include <algorithm>
#include <string_view>

namespace switchyard::host {

Account account_of(const Instance& generation) {
  const auto& services = generation.services();
  return {.taken = services.taken, .failed = services.errors};
}

OrRefusal<void> Canary::possible(const Generations& plugin) {
  const auto none = [&plugin](std::string_view why) {
    return refuse(RefusalCode::NoCanary, plugin.name(), {why});
  };
  if (plugin.serving().state() != PluginState::Serving)
    return none("no generation serves the other connections");
  if (HandOver::needed(plugin)) return none("it is exclusive");
  const auto& now = plugin.serving().manifest()->protocols;
  const auto& next = plugin.candidate()->manifest()->protocols;
  if (std::ranges::find_first_of(now, next, {}, &Protocol::name, &Protocol::name) == now.end())
    return none("the two versions have no protocol in common");
  return {};
}

void Canary::begin(const SwapSurroundings& around) {
  before_ = account_of(plugin_.serving());
  open_ = plugin_.serving().services().connections;
  plugin_.candidate()->take_share(terms_.share);
  around.plugins.reroute();
  around.switch_routes();
}

Account Canary::control() const {
  auto account = account_of(plugin_.serving()).since(before_);
  account.taken += open_;
  return account;
}

void Canary::describe(boost::json::object& line) const {
  const auto fresh = account_of(*plugin_.candidate());
  const auto old = account_of(plugin_.serving()).since(before_);
  line["taken"] = fresh.taken;
  line["failed"] = fresh.failed;
  line["before"] = {
      {"generation", plugin_.serving().generation()}, {"taken", old.taken}, {"failed", old.failed}};
}

} // namespace switchyard::host
