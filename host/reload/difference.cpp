#include <host/config/parse.hpp>
#include <host/listen/listening.hpp>
#include <host/reload/difference.hpp>
#include <proto/settings/duration.hpp>

#include <boost/algorithm/string/join.hpp>

#include <algorithm>
#include <tuple>

namespace switchyard::host {

namespace {

/// A setting that is one value.
struct Setting {
  std::string_view key;
  std::string value;
  bool fixed = false; ///< for the life of the process
};

std::string text(bool flag) {
  return flag ? "true" : "false";
}

std::string text(const std::vector<std::string>& all) {
  return boost::join(all, ", ");
}

std::vector<Setting> settings(const Config& config) {
  const auto& [host, limits, swap] = std::tie(config.host, config.limits, config.swap);
  const auto tls = config.tls.value_or(TlsConfig{});
  const auto exits = host.on_plugin_failure == OnPluginFailure::Exit;
  return {
      {"host.data_dir", host.data_dir, true},
      {"host.plugin_dir", host.plugin_dir, true},
      {"host.control_socket", control_socket(host), true},
      {"host.loops", std::to_string(host.loops), true},
      {"host.log_level", host.log_level},
      {"host.on_plugin_failure", exits ? "exit" : "continue"},
      {"host.trusted_keys", text(host.trusted_keys)},
      {"tls", config.tls ? "there" : "none"},
      {"tls.ca", tls.ca},
      {"tls.certificate", tls.certificate},
      {"tls.key", tls.key},
      {"tls.verify_incoming", text(tls.verify_incoming)},
      {"tls.verify_outgoing", text(tls.verify_outgoing)},
      {"limits.handshake_timeout", settings::format_duration(limits.handshake_timeout)},
      {"limits.connections_per_client", std::to_string(limits.connections_per_client)},
      {"limits.connections", std::to_string(limits.connections)},
      {"limits.drain_timeout", settings::format_duration(limits.drain_timeout)},
      {"limits.dial_timeout", settings::format_duration(limits.dial_timeout)},
      {"limits.probe_timeout", settings::format_duration(limits.probe_timeout)},
      {"limits.control_timeout", settings::format_duration(limits.control_timeout), true},
      {"limits.spin", settings::format_duration(limits.spin)},
      {"limits.restart_wait", settings::format_duration(limits.restart_wait)},
      {"limits.restart_delay", settings::format_duration(limits.restart_delay)},
      {"swap.window", settings::format_duration(swap.window)},
      {"swap.health_interval", settings::format_duration(swap.health_interval)},
      {"swap.trial_timeout", settings::format_duration(swap.trial_timeout)},
      {"swap.pause", settings::format_duration(swap.pause)},
      {"swap.errors", std::to_string(swap.errors)},
      {"swap.generations", std::to_string(swap.generations)}};
}

/// Where `key` is said, or else its table; 0 when neither is.
std::uint32_t line_of(const Config& config, std::string_view key) {
  auto found = config.lines.find(key);
  if (found == config.lines.end()) found = config.lines.find(key.substr(0, key.find('.')));
  return found == config.lines.end() ? 0 : found->second;
}

void compare_settings(const Config& before, const Config& after, Difference& found) {
  const auto old = settings(before);
  const auto now = settings(after);
  for (std::size_t i = 0; i < now.size(); ++i) {
    const auto& [key, value, fixed] = now[i];
    if (value == old[i].value) continue;
    found.changes.push_back({"setting", std::string{key}, "changed", old[i].value, value});
    if (!fixed) continue;
    found.fixed.push_back(
        {line_of(after, key),
         std::string{key},
         "cannot change from \"" + old[i].value + "\" to \"" + value +
             "\" while the server runs: restart it, or undo this"});
  }
}

std::vector<Setting> settings(const ListenerConfig& listener) {
  return {
      {"protocol", '"' + listener.protocol + '"'},
      {"tls", text(listener.tls)},
      {"verify_incoming", text(listener.verify_incoming)},
      {"insecure", text(listener.insecure)}};
}

void compare_listener(
    const ListenerConfig& before, const ListenerConfig& after, Difference& found) {
  Change change{"listener", after.name, "changed", before.address, after.address};
  auto same = same_sockets(before, after);
  const auto old = settings(before);
  const auto now = settings(after);
  for (std::size_t i = 0; i < now.size(); ++i) {
    if (now[i].value == old[i].value) continue;
    same = false;
    change.from += ' ' + std::string{old[i].key} + '=' + old[i].value;
    change.to += ' ' + std::string{now[i].key} + '=' + now[i].value;
  }
  if (!same) found.changes.push_back(std::move(change));
}

void compare_listeners(const Config& before, const Config& after, Difference& found) {
  const auto named = [](const Config& in, const std::string& name) {
    const auto at = std::ranges::find(in.listeners, name, &ListenerConfig::name);
    return at == in.listeners.end() ? nullptr : &*at;
  };
  for (const auto& listener : after.listeners) {
    const auto* old = named(before, listener.name);
    if (old == nullptr) {
      found.changes.push_back({"listener", listener.name, "added", "", listener.address});
    } else {
      compare_listener(*old, listener, found);
    }
  }
  for (const auto& listener : before.listeners) {
    if (named(after, listener.name) == nullptr)
      found.changes.push_back({"listener", listener.name, "removed", listener.address});
  }
}

bool same_routes(const std::vector<RouteConfig>& a, const std::vector<RouteConfig>& b) {
  return std::ranges::equal(a, b, [](const RouteConfig& one, const RouteConfig& other) {
    return one.protocol == other.protocol && one.tag == other.tag && one.alpn == other.alpn;
  });
}

void compare_plugins(const Config& before, const Config& after, Difference& found) {
  for (std::size_t at = 0; at < after.plugins.size(); ++at) {
    const auto& plugin = after.plugins[at];
    const auto old = std::ranges::find(before.plugins, plugin.name, &PluginConfig::name);
    if (old == before.plugins.end()) {
      found.plugins.added.push_back(at);
      found.changes.push_back({"plugin", plugin.name, "added"});
    } else if (*old != plugin) {
      found.plugins.changed.push_back(at);
      found.changes.push_back({"plugin", plugin.name, "changed"});
    } else {
      found.plugins.unchanged.push_back(at);
      if (!same_routes(old->routes, plugin.routes))
        found.changes.push_back({"plugin", plugin.name, "rerouted"});
    }
  }
  for (const auto& plugin : before.plugins) {
    if (std::ranges::find(after.plugins, plugin.name, &PluginConfig::name) != after.plugins.end())
      continue;
    found.plugins.removed.push_back(plugin.name);
    found.changes.push_back({"plugin", plugin.name, "removed"});
  }
}

} // namespace

Difference difference(const Config& before, const Config& after) {
  Difference found;
  compare_settings(before, after, found);
  compare_listeners(before, after, found);
  compare_plugins(before, after, found);
  return found;
}

} // namespace switchyard::host
