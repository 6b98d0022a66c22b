#include "offline.hpp"
#include "report.hpp"

#include <host/config/parse.hpp>
#include <host/config/rules.hpp>
#include <host/listen/acceptor.hpp>
#include <host/listen/endpoint.hpp>
#include <host/tls/contexts.hpp>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

namespace switchyard::host {
namespace {

ExitCode judge_and_tell(const Target& target) {
  const auto config = load(target.config);
  if (!config) return report(target.output, config.error());
  const auto plugins = forecast(*config);
  auto wrong = refusals(config->file, plugins.problems);
  // Of what need not keep a server from starting.
  boost::json::array warnings(plugins.warnings.begin(), plugins.warnings.end());
  for (const auto& doubt : doubts(*config))
    warnings.emplace_back(doubt);
  for (const auto& listener : config->listeners) { // the file may be meant for another machine
    const auto failure = Acceptor::try_alone({parse_endpoint(listener.address)->address(), 0});
    if (!failure) continue;
    warnings.emplace_back(
        "listener " + listener.name + " cannot have " + listener.address +
        " on this machine: " + failure.message());
  }
  if (config->tls) {
    const auto tls = TlsContexts::load(&*config->tls, {});
    const auto now = std::time(nullptr);
    if (!tls) {
      wrong.problems.push_back({config->tls->place.line, "", tls.error()});
    } else if (auto outdated = (*tls)->outdated(now); !outdated.empty()) {
      warnings.emplace_back(std::move(outdated));
    } else if (auto untrusted = (*tls)->untrusted(now); !untrusted.empty()) {
      warnings.emplace_back(std::move(untrusted));
    }
  }
  if (!wrong.problems.empty()) return report(target.output, wrong);

  if (target.output == Output::Json) {
    boost::json::object answer{{"ok", true}, {"problems", boost::json::array{}}};
    if (!warnings.empty()) answer["warnings"] = std::move(warnings);
    print(answer);
  } else {
    print(
        config->file + ": fine (listeners: " + std::to_string(config->listeners.size()) +
        ", plugins: " + std::to_string(config->plugins.size()) + ")\n");
    for (const auto& warning : warnings)
      print("  but " + std::string{warning.as_string()} + "\n");
  }
  return kDone;
}

} // namespace

ExitCode check(const Target& target) {
  return leaving_nothing([&] { return judge_and_tell(target); });
}

} // namespace switchyard::host
