#include "offline.hpp"
#include "report.hpp"

#include <host/config/parse.hpp>
#include <host/config/rules.hpp>
#include <host/file/absolute_path.hpp>
#include <host/listen/acceptor.hpp>
#include <host/listen/endpoint.hpp>
#include <host/tls/contexts.hpp>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <string>
#include <unistd.h>
#include <vector>

namespace switchyard::host {
namespace {

/// Why this user can make nothing in `directory`; empty: they can.
std::string why_unwritable(const std::filesystem::path& directory) {
  const auto path = directory / "."; // which a file has not
  return ::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) == 0 ? "" : std::strerror(errno);
}

/// A start makes data_dir with what is above it, and no other directory. Whoever starts the server
/// may make either, as the unit of the package does.
std::vector<std::string> places_missing(const HostConfig& host) {
  namespace fs = std::filesystem;
  std::vector<std::string> sentences;
  std::error_code unknown;
  const auto data_dir = absolute_path(host.data_dir) / "";
  auto there = data_dir;
  while (!fs::exists(there, unknown) && there.has_relative_path())
    there = there.parent_path();
  if (const auto why = why_unwritable(there); there != data_dir && !why.empty()) {
    sentences.push_back(
        "host.data_dir is not there, and this user cannot make it in " + there.native() + ": " +
        why);
  }
  const auto of_socket = absolute_path(control_socket(host)).remove_filename();
  const bool made = data_dir.native().starts_with(of_socket.native());
  if (made && !fs::exists(of_socket, unknown)) return sentences;
  if (const auto why = why_unwritable(of_socket); !why.empty()) {
    sentences.push_back(
        "this user cannot make host.control_socket in " + of_socket.native() + ": " + why);
  }
  return sentences;
}

ExitCode judge_and_tell(const Target& target) {
  const auto config = load(target.config);
  if (!config) return report(target.output, config.error());
  const auto plugins = forecast(*config);
  auto wrong = refusals(config->file, plugins.problems);
  // Of what need not keep a server from starting.
  boost::json::array warnings(plugins.warnings.begin(), plugins.warnings.end());
  for (const auto& doubt : doubts(*config))
    warnings.emplace_back(doubt);
  for (const auto& missing : places_missing(config->host))
    warnings.emplace_back(missing);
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
