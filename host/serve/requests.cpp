#include <host/cluster/cluster.hpp>
#include <host/cluster/plugin_commands.hpp>
#include <host/control/request.hpp>
#include <host/json/member.hpp>
#include <host/reload/reloads.hpp>
#include <host/serve/requests.hpp>
#include <host/serve/server.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;

namespace {

/// By what they are, or by their names where this process may not look.
bool is_same(const std::string& one, const std::string& other) {
  namespace fs = std::filesystem;
  std::error_code hidden;
  const bool same = fs::equivalent(one, other, hidden);
  if (!hidden) return same;
  std::error_code gone; // the working directory
  const auto named = fs::absolute(one, gone).lexically_normal();
  return !gone && named == fs::absolute(other, gone).lexically_normal();
}

/// `status` with what is remembered of plugins that were swapped.
json::object with_records(json::object status, const SwapRecords& records) {
  for (auto& each : status.at("plugins").as_array()) {
    auto& plugin = each.as_object();
    if (auto swapped = records.describe(plugin.at("name").as_string()); !swapped.empty())
      plugin["swapped"] = std::move(swapped);
  }
  if (!records.unsaved().empty()) status.at("warnings").as_array().emplace_back(records.unsaved());
  return status;
}

} // namespace

bool is_about(const json::object& request, const Config& config) {
  const auto asked = text(request, key_of_config(request));
  return asked.empty() || is_same(asked, config.file);
}

ControlReply Requests::answer(const json::object& request) const {
  constexpr std::string_view kOfCluster = "cluster.";
  const auto command = text(request, "command");
  if (!is_about(request, server.config())) {
    const auto* remedy =
        command == "reload"
            ? "\"switchyard check --config FILE\" judges another file"
            : "ask another one from the directory in which it runs, or with --socket";
    return failure("this server follows " + server.config().file + "; " + remedy);
  }
  if (command.starts_with(kOfCluster)) {
    return cluster.answer(std::string_view{command}.substr(kOfCluster.size()), request);
  }
  const auto name = text(request, "name");
  if (command == "status") return with_records(server.status(), records);
  if (command == "metrics") return json::object{{"text", server.metrics()}};
  if (command == "plugin.list")
    return json::object{{"plugins", with_records(server.status(), records)["plugins"]}};
  if (command == "reload") {
    const auto swapped = flag(request, "keep")      ? Swapped::Keep
                         : flag(request, "discard") ? Swapped::Discard
                                                    : Swapped::Ask;
    return reloads.reload(swapped, flag(request, "dry_run"));
  }
  const auto swap = [&](std::optional<CanaryTerms> canary) {
    const auto library = text(request, "library");
    return flag(request, "dry_run") ? swaps.plan(name, library, canary.has_value())
                                    : swaps.swap(name, library, canary);
  };
  if (command == "plugin.swap") return swap(std::nullopt);
  if (command == "plugin.canary") {
    const auto terms = canary_terms(request);
    return terms ? swap(*terms) : failure(terms.error());
  }
  if (command == "plugin.rollback") return swaps.take_back(name);
  if (command == "plugin.call_off") return swaps.call_off(name);
  if (command == "plugin.why") {
    auto plugin = server.plugin_status(name);
    if (!plugin) return failure("no plugin is named '" + name + "' in the configuration");
    if (auto swapped = records.describe(name); !swapped.empty())
      (*plugin)["swapped"] = std::move(swapped);
    if (auto last = swaps.last(name); !last.empty()) (*plugin)["last_swap"] = std::move(last);
    return json::object{{"plugin", std::move(*plugin)}};
  }
  if (command.find('.') != std::string::npos && !command.starts_with("plugin.")) {
    auto passed_on = request;
    passed_on.erase(key_of_config(request));
    return plugins.answer(command, passed_on, server.config().limits.control_timeout);
  }
  return failure("this server does not know the command '" + command + "'");
}

} // namespace switchyard::host
