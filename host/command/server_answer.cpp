#include "server_answer.hpp"

#include "report.hpp"

#include <filesystem>
#include <optional>

namespace switchyard::host {

namespace {

using Answer = boost::system::result<boost::json::object, ControlFailure>;
using Asking = std::function<Answer(const std::string& socket, const boost::json::object& request)>;
using Show = std::function<ExitCode(const boost::json::object& answer)>;
using Offline = std::function<ExitCode(const Config& config, const std::string& why)>;

constexpr std::chrono::minutes kLongestStep{10};

constexpr const char* kPastTheFile =
    "no server was asked: one that runs is reached with --socket DATA_DIR/control.sock";

/// A relative data_dir begins where the caller stands, and another server may be at home there.
bool may_be_anothers(const std::string& socket, const std::filesystem::path& config) {
  std::error_code unknown;
  return !socket.starts_with('/') &&
         !std::filesystem::equivalent(config.parent_path(), ".", unknown);
}

ExitCode carry(
    const Target& target,
    boost::json::object request,
    const Asking& ask_it,
    const Show& show,
    const Offline& offline) {
  std::optional<Config> config;
  std::optional<ConfigError> broken;
  auto socket = target.socket;
  if (socket.empty()) {
    auto loaded = load(target.config);
    if (loaded) {
      config = std::move(*loaded);
      socket = control_socket(config->host);
    } else { // the server may run on, and has to be reached
      broken = std::move(loaded.error());
      const auto host = load_host(target.config);
      if (!host) {
        if (std::error_code none; std::filesystem::exists(target.config, none))
          broken->problems.push_back({0, {}, kPastTheFile});
        return report(target.output, *broken);
      }
      socket = control_socket(*host);
    }
    std::error_code unknown;
    const auto file = std::filesystem::absolute(target.config, unknown);
    if (may_be_anothers(socket, file)) request["served_file"] = file.native();
  }

  const auto answer = ask_it(socket, request);
  if (answer) return show(*answer);
  const auto& failure = answer.error();
  if (failure.kind == ControlFailure::Kind::Refused) {
    return report(target.output, kFailed, failure.text);
  }
  if (failure.kind == ControlFailure::Kind::Silent)
    return report(target.output, kNoServer, failure.text);
  if (broken) return report(target.output, *broken);
  if (config && offline) return offline(*config, failure.text);
  const auto* hint = config ? " (it may still run with another host.data_dir or "
                              "host.control_socket, which only a restart changes)"
                            : "";
  return report(target.output, kNoServer, failure.text + hint);
}

} // namespace

ExitCode with_answer(
    const Target& target,
    const boost::json::object& request,
    const Show& show,
    const Offline& offline) {
  return carry(
      target,
      request,
      [](const auto& socket, const auto& what) { return ask(socket, what); },
      show,
      offline);
}

ExitCode with_any_answer(
    const Target& target,
    const boost::json::object& request,
    std::chrono::milliseconds patience,
    const Show& show) {
  const auto ask_it = [&](const auto& socket, const auto& what) -> Answer {
    auto answer = ask(socket, what, patience);
    using enum ControlFailure::Kind;
    if (!answer && (answer.error().kind == Refused || answer.error().kind == Silent))
      return boost::json::object{};
    return answer;
  };
  return carry(target, request, ask_it, show, {});
}

ExitCode with_lines(
    const Target& target,
    const boost::json::object& request,
    const std::function<void(const boost::json::object& line)>& told,
    const Show& show,
    const std::function<std::string(const std::string& refusal)>& advise) {
  return carry(
      target,
      request,
      [&](const auto& socket, const auto& what) {
        // One that answers nothing would begin none of it, and be waited for all the same.
        auto heard = ask(socket, {{"command", "plugin.list"}});
        if (!heard && heard.error().kind == ControlFailure::Kind::Silent) {
          heard = ControlFailure{
              ControlFailure::Kind::Silent,
              "the server at " + socket + " does not answer: nothing was begun"};
        }
        constexpr auto kRefused = ControlFailure::Kind::Refused;
        if (heard || heard.error().kind == kRefused)
          heard = follow(socket, what, told, kLongestStep);
        if (!heard && heard.error().kind == kRefused && advise)
          heard = ControlFailure{kRefused, heard.error().text + advise(heard.error().text)};
        return heard;
      },
      show,
      {});
}

} // namespace switchyard::host
