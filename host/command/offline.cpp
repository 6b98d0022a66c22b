#include "offline.hpp"

#include "report.hpp"

#include <host/check/scratch.hpp>
#include <host/config/parse.hpp>
#include <host/control/client.hpp>
#include <host/crash/crash_box.hpp>
#include <host/file/trusted_user.hpp>
#include <host/json/member.hpp>
#include <host/plugin/plugin_set.hpp>
#include <host/plugin/staging.hpp>
#include <host/swap/swap_records.hpp>

#include <boost/json/object.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <string>
#include <unistd.h>
#include <utility>

namespace switchyard::host {
namespace {

/// The sentences about one plugin. They name it in front; see refuse().
std::string why(const std::string& name, const std::vector<std::string>& sentences) {
  std::string all;
  const auto prefix = "plugin " + name + ": ";
  for (const auto& sentence : sentences) {
    if (!sentence.starts_with(prefix)) continue;
    all += (all.empty() ? "" : "; ") + sentence.substr(prefix.size());
  }
  return all;
}

/// For a server to say which version is in its window.
constexpr std::chrono::seconds kWindowAnswer{3};

/// The sha256 of the version of `plugin` that is in its window in the server of `host`; else empty.
/// Adds to `warnings` when a server is there that does not tell.
std::string
in_window(const HostConfig& host, std::vector<std::string>& warnings, const std::string& plugin) {
  const auto answer =
      ask(control_socket(host), {{"command", "plugin.why"}, {"name", plugin}}, kWindowAnswer);
  if (!answer) {
    if (answer.error().kind != ControlFailure::Kind::NoServer) {
      warnings.push_back(
          "plugin " + plugin +
          ": its version on trial is judged as after a crash of the server, though a stop in its "
          "rollback window would keep it: " +
          answer.error().text);
    }
    return {};
  }
  const auto& said = part(*answer, "plugin");
  const auto is_warm = [](const boost::json::value& generation) {
    return generation.is_object() && text(generation.get_object(), "state") == "warm";
  };
  return std::ranges::any_of(list(said, "generations"), is_warm) ? text(said, "sha256") : "";
}

/// As a server says it of them, by name.
boost::json::object in_place(const SwapRecords& records, const Config& started) {
  boost::json::object all;
  for (const auto& plugin : started.plugins) {
    if (plugin.swapped.empty()) continue;
    auto said = records.describe(plugin.name);
    said.erase("on_trial"); // no trial outlives its server
    all[plugin.name] = std::move(said);
  }
  return all;
}

} // namespace

Forecast forecast(const Config& config) {
  auto configured = check_plugins(config);
  const auto& data_dir = config.host.data_dir;
  if (!StagingDirectory::judge(data_dir)) return {std::move(configured), {}}; // said
  if (::geteuid() == 0) { // and so perhaps not who serves
    const auto serving = StagingDirectory::owner(data_dir);
    if (auto foreign = serving ? SwapRecords::of_a_stranger(data_dir, *serving) : std::nullopt) {
      configured.push_back(*std::move(foreign));
      return {std::move(configured), {}};
    }
    const auto file = data_dir + "/swapped.json";
    const auto owner = owner_of(file);
    if (!owner) return {std::move(configured), {}};
    if (*owner != 0) { // root is not to run what the server's user can write
      return {
          std::move(configured),
          {"versions that " + file + " may put in the place of these are judged for user " +
           std::to_string(*owner) + " only"}};
    }
  }
  auto records = SwapRecords::open(data_dir);
  if (!records) {
    configured.push_back(records.error());
    return {std::move(configured), {}};
  }
  records->pretend();
  const auto crash = read_crash_record(data_dir + "/crash");
  const auto counted = crash ? records->crashed(*crash) : std::nullopt;
  auto started = config;
  std::vector<std::string> warnings;
  if (counted) warnings.push_back(*counted);
  const auto warn = [&warnings](std::vector<std::string> more) {
    std::ranges::move(more, std::back_inserter(warnings));
  };
  warn(records->suppose_committed(std::bind_front(in_window, config.host, std::ref(warnings))));
  warn(records->overlay(started));
  warn(records->remove_others(started));
  auto swapped = in_place(*records, started);
  if (auto back = records->steps_back(started); !back.empty())
    return {std::move(back), std::move(warnings), std::move(swapped)};
  if (started.plugins == config.plugins) return {std::move(configured), std::move(warnings)};
  auto problems = check_plugins(started);
  records->add_way_out(started, problems);
  for (const auto& problem : configured)
    warnings.push_back("without what plugin swap has brought: " + problem);
  return {std::move(problems), std::move(warnings), std::move(swapped)};
}

boost::json::array plugins_offline(const Config& config) {
  const auto next = forecast(config);
  boost::json::array plugins;
  for (const auto& plugin : config.plugins) {
    boost::json::object said{
        {"name", plugin.name},
        {"state", "not running"},
        {"why", why(plugin.name, next.problems)},
        {"library", plugin.library},
        {"isolation", plugin.isolation == Isolation::Process ? "process" : "none"}};
    if (const auto* swapped = next.swapped.if_contains(plugin.name)) said["swapped"] = *swapped;
    plugins.push_back(std::move(said));
  }
  return plugins;
}

ExitCode leaving_nothing(const std::function<ExitCode()>& command) {
  const auto code = in_scratch([&] { return once_written(command()); });
  return code ? static_cast<ExitCode>(*code) : command(); // which says what it lacks, if anything
}

} // namespace switchyard::host
