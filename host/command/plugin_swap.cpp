#include "report.hpp"
#include "server_answer.hpp"
#include "status_text.hpp"

#include <host/file/absolute_path.hpp>
#include <host/json/member.hpp>

#include <boost/json/object.hpp>

#include <cstdio>
#include <filesystem>
#include <functional>
#include <system_error>
#include <unistd.h>

namespace switchyard::host {

namespace json = boost::json;

namespace {

/// A path as the server, whose working directory is another, finds it; a bare name stays one.
std::string as_the_server_finds_it(const std::string& file) {
  return file.find('/') == std::string::npos ? file : absolute_path(file).native();
}

/// A fix that lies here is not to look as if it were in service.
void tell_of_namesake(const std::string& file) {
  std::error_code none;
  if (file.find('/') != std::string::npos || !std::filesystem::is_regular_file(file, none)) return;
  std::fprintf(
      stderr,
      "note: %s is looked for in the server's plugin directory; the file here is ./%s\n",
      file.c_str(),
      file.c_str());
}

/// A clause when the server cannot get at the file `path`, and who has named it can.
std::string if_hidden(const std::string& path, const std::string& refusal) {
  const auto says = [&](const char* what) {
    return refusal.find(path + what) != std::string::npos;
  };
  const auto out_of_reach = says(" does not exist") || says(" cannot be read: Permission denied");
  if (!path.starts_with('/') || !out_of_reach || ::access(path.c_str(), R_OK) != 0) return {};
  return "; it can be read from here, but a server has its own user, and under systemd sees "
         "neither your /tmp nor home directories: install it in /usr/local/lib";
}

/// Shows the phases as they pass.
auto teller(const Target& target) {
  return [as_json = target.output == Output::Json](const json::object& line) {
    if (as_json) {
      print(line);
    } else {
      print(phase_text(line));
    }
    std::fflush(stdout);
  };
}

} // namespace

ExitCode plugin_swap(const Target& target, const SwapOrder& order) {
  const auto as_json = target.output == Output::Json;
  const auto show = [&](const json::object& answer) {
    if (as_json) {
      print(answer);
    } else {
      print(order.dry_run ? plan_text(answer) : swap_text(answer));
    }
    const auto not_now = text(answer, "not_now");
    if (not_now.empty()) return kDone;
    std::fflush(stdout); // the plan first
    return as_json ? kFailed : report(target.output, kFailed, "not now: " + not_now);
  };
  tell_of_namesake(order.library);
  const auto library = as_the_server_finds_it(order.library);
  json::object request{
      {"command", "plugin.swap"},
      {"name", order.name},
      {"library", library},
      {"dry_run", order.dry_run}};
  if (order.canary != 0) {
    // Another command: a server from before an upgrade would ignore the terms, and flip at once.
    request["command"] = "plugin.canary";
    request["share"] = order.canary;
    request["time_ms"] = order.canary_time.count();
  }
  return with_lines(target, request, teller(target), show, std::bind_front(if_hidden, library));
}

ExitCode plugin_rollback(const Target& target, const std::string& name, bool only_canary) {
  const auto show = [&](const json::object& answer) {
    if (target.output == Output::Json) {
      print(answer);
    } else {
      print(swap_text(answer));
    }
    return kDone;
  };
  const auto* command = only_canary ? "plugin.call_off" : "plugin.rollback";
  return with_lines(target, {{"command", command}, {"name", name}}, teller(target), show);
}

} // namespace switchyard::host
