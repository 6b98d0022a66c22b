#include <host/plugin/source.hpp>
#include <host/serve/server.hpp>
#include <host/serve/totals.hpp>
#include <host/swap/unloading.hpp>

#include <boost/json/array.hpp>
#include <spdlog/spdlog.h>

#include <unistd.h>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;

namespace {

/// The process of an isolated one.
void add_process(json::object& object, const Instance& generation) {
  const auto standing = generation.isolated();
  if (!standing) return;
  object["process"] = {
      {"pid", standing->process},
      {"restarts", standing->restarts},
      {"last_end", standing->last_end}};
}

json::object describe(const Instance& plugin) {
  json::object object{
      {"name", plugin.name()},
      {"state", to_string(plugin.state())},
      {"why", plugin.why()},
      {"library", plugin.library()},
      {"staged", plugin.staged()},
      {"sha256", plugin.sha256()},
      {"generation", plugin.generation()},
      {"isolation", plugin.origin().config.isolation == Isolation::Process ? "process" : "none"}};
  add_process(object, plugin);
  if (const auto unwell = plugin.unwell(); !unwell.empty()) object["unwell"] = unwell;
  if (const auto* manifest = plugin.manifest(); manifest != nullptr) {
    object["id"] = manifest->id;
    object["version"] = manifest->version;
    json::array protocols;
    json::array trials;
    for (const auto& protocol : manifest->protocols) {
      protocols.emplace_back(protocol.name);
      if (protocol.trial) trials.emplace_back(protocol.name);
    }
    object["protocols"] = std::move(protocols);
    object["trials"] = std::move(trials);
  }
  return object;
}

/// What one of several generations has by itself.
json::object describe_generation(const Instance& generation) {
  json::object object{
      {"generation", generation.generation()},
      {"state", to_string(generation.state())},
      {"why", generation.why()}};
  if (const auto* manifest = generation.manifest(); manifest != nullptr)
    object["version"] = manifest->version;
  add_process(object, generation);
  if (const auto share = generation.share(); share != 0) object["share"] = share;
  if (has_clients(generation.state())) {
    const auto& services = generation.services();
    object["connections"] = services.connections.load(std::memory_order_relaxed);
    if (const auto own = services.own_connections.load(std::memory_order_relaxed); own != 0)
      object["own_connections"] = own;
    object["errors"] = services.errors.load(std::memory_order_relaxed);
    if (const auto calls = services.calls(); calls.taken != 0) {
      object["calls"] = calls.taken;
      object["failed_calls"] = calls.failed;
    }
  }
  if (generation.state() == PluginState::Draining || generation.state() == PluginState::Quiesced) {
    const auto left = ends_first(generation, generation.services().shared.interfaces);
    object["ends_first"] = json::array(left.begin(), left.end());
  }
  return object;
}

json::object describe(const Generations& plugin) {
  auto object = describe(plugin.serving());
  json::array generations;
  plugin.each([&](const Instance& each) { generations.emplace_back(describe_generation(each)); });
  for (const auto* key : {"connections", "errors", "calls", "failed_calls"}) {
    const auto& serving = generations.front().get_object();
    if (serving.contains(key)) object[key] = serving.at(key);
  }
  object["generations"] = std::move(generations);
  return object;
}

constexpr std::string_view kFull =
    "connections are turned away at capacity, those of other servers too: raise "
    "limits.connections or the descriptors (LimitNOFILE), or lower limits.connections_per_client";

} // namespace

void Server::look_at_capacity() {
  const auto count = totals(loops_).closed[static_cast<std::size_t>(CloseReason::AtCapacity)];
  if (std::exchange(turned_away_, count) == count) return;
  const auto now = Loop::Clock::now();
  if (std::exchange(full_until_, now + std::chrono::minutes{1}) <= now)
    log_.component("listen")->warn(kFull);
}

json::object Server::status() const {
  json::array listeners;
  for (std::size_t i = 0; i < config_.listeners.size(); ++i) {
    listeners.emplace_back(json::object{
        {"name", config_.listeners[i].name},
        {"address", bound_address(i)},
        {"protocol", config_.listeners[i].protocol},
        {"tls", config_.listeners[i].tls},
        {"accepted", in_use_.listening.accepted(i)}});
  }

  const auto sum = totals(loops_);
  json::object reasons;
  for (std::size_t i = 0; i < sum.closed.size(); ++i)
    reasons[to_string(static_cast<CloseReason>(i))] = sum.closed[i];

  json::array plugins;
  for (const auto& plugin : plugins_->plugins())
    plugins.emplace_back(described(*plugin));
  for (const auto& plugin : plugins_->parting())
    plugins.emplace_back(describe(*plugin));

  json::array stuck;
  for (const auto& loop : watch_.stuck()) {
    stuck.emplace_back(
        json::object{{"loop", loop.loop}, {"plugin", loop.suspect()}, {"why", to_string(loop)}});
  }

  json::array warnings;
  if (const auto outdated = in_use_.tls->outdated(std::time(nullptr)); !outdated.empty())
    warnings.emplace_back(
        outdated + ": clients refuse this server; renew it and reload, or set the clock right");

  if (Loop::Clock::now() < full_until_) warnings.emplace_back(kFull);

  const auto uptime = std::chrono::steady_clock::now() - started_;
  return {
      {"version", SWITCHYARD_VERSION},
      {"pid", ::getpid()},
      {"uptime_s", std::chrono::duration<double>{uptime}.count()},
      {"ready", ready_ && stuck.empty() && count_unwell(*plugins_) == 0},
      {"config", config_.file},
      {"loops", loops_.size()},
      {"stuck_loops", std::move(stuck)},
      {"warnings", std::move(warnings)},
      {"listeners", std::move(listeners)},
      {"connections",
       json::object{
           {"open", sum.open}, {"accepted", sum.accepted}, {"closed", std::move(reasons)}}},
      {"plugins", std::move(plugins)}};
}

std::optional<json::object> Server::plugin_status(std::string_view name) const {
  if (const auto* plugin = plugins_->find(name)) {
    auto object = described(*plugin);
    const auto& serving = plugin->serving();
    const auto now =
        serving.state() == PluginState::Serving ? sha256_of(serving.library()) : std::nullopt;
    if (now && *now != serving.sha256()) object["library_sha256"] = *now;
    return object;
  }
  const auto& parting = plugins_->parting();
  const auto last = std::find_if(
      parting.rbegin(), parting.rend(), [name](const auto& each) { return each->name() == name; });
  if (last == parting.rend()) return std::nullopt;
  return described(**last);
}

/// With what went wrong last, which may be long ago.
json::object Server::described(const Generations& plugin) const {
  auto object = describe(plugin);
  if (auto error = services_.log.last_error(plugin.name()); !error.empty())
    object["last_error"] = std::move(error);
  return object;
}

} // namespace switchyard::host
