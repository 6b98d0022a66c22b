#include <host/check/heap_gauge.hpp>
#include <host/check/served.hpp>
#include <host/check/trial_certificate.hpp>
#include <host/control/client.hpp>
#include <host/file/read_file.hpp>
#include <host/json/member.hpp>
#include <host/log/clean.hpp>
#include <host/plugin/child_process.hpp>
#include <host/plugin/refusal.hpp>
#include <host/services/breach.hpp>
#include <host/tls/contexts.hpp>

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <poll.h>
#include <regex>
#include <spawn.h>
#include <sstream>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

extern "C" { // glibc 2.36 forgot to say so
#include <sys/pidfd.h>
}

namespace switchyard::host {

namespace json = boost::json;
namespace fs = std::filesystem;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

constexpr auto kSettleLimit = 5s;
constexpr auto kDyingLimit = 10s;
constexpr auto kReadyLimit = 90s; ///< more than its own limits add up to
constexpr auto kLook = 2ms;       ///< between two looks at something that tells nobody
constexpr std::size_t kErrorsTold = 3;
constexpr std::size_t kPrintedMax = 400;

/// Starts this very program on its kServedCommand; its number, or 0 with errno.
pid_t spawn(int request, const std::string& directory) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  // Where the author stands, "data/raft" may be that of a real server.
  posix_spawn_file_actions_addchdir_np(&files, directory.c_str());
  posix_spawn_file_actions_adddup2(&files, request, STDIN_FILENO);
  posix_spawn_file_actions_addopen(
      &files, STDERR_FILENO, "log", O_WRONLY | O_CREAT | O_APPEND, 0600);
  posix_spawn_file_actions_adddup2(&files, STDERR_FILENO, STDOUT_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  std::string name{"switchyard"};
  std::string command{kServedCommand};
  std::array<char*, 3> argv{name.data(), command.data(), nullptr};
  pid_t process = 0;
  const auto error =
      ::posix_spawn(&process, "/proc/self/exe", &files, nullptr, argv.data(), environ);
  posix_spawn_file_actions_destroy(&files);
  errno = error;
  return error == 0 ? process : 0;
}

std::uint16_t port_of(std::string_view address) {
  std::uint16_t port = 0;
  address.remove_prefix(address.rfind(':') + 1);
  std::from_chars(address.data(), address.data() + address.size(), port);
  return port;
}

/// The rest of each line of `log` behind `mark`.
std::vector<std::string> behind(const std::string& log, std::string_view mark) {
  std::vector<std::string> found;
  for (std::size_t at = 0; (at = log.find(mark, at)) != log.npos;) {
    at += mark.size();
    found.push_back(log.substr(at, log.find('\n', at) - at));
  }
  return found;
}

/// The last line of `log` unless the server has written it: a failed assertion, an exception that
/// nobody has caught.
std::string last_printed(std::string_view log) {
  static const std::regex kLogged{R"(^\d{4}-\d\d-\d\dT)"};
  if (!log.ends_with('\n')) return {};
  log.remove_suffix(1);
  const std::string line{log.substr(log.rfind('\n') + 1, kPrintedMax)};
  return std::regex_search(line, kLogged) ? "" : clean(line);
}

std::uint64_t accepted_by(const json::object& status) {
  std::uint64_t accepted = 0;
  if (status.empty()) return accepted;
  for (const auto& listener : status.at("listeners").as_array())
    accepted += listener.at("accepted").to_number<std::uint64_t>();
  return accepted;
}

void pause() {
  static_cast<void>(::poll(nullptr, 0, static_cast<int>(kLook / 1ms)));
}

} // namespace

boost::system::result<Served, std::string> Served::start(const ServedPlugin& what) {
  const auto failed = [](const char* step) { return std::string{step} + ": " + error_text(errno); };
  std::error_code ec;
  auto pattern = (fs::temp_directory_path(ec) / "XXXXXX").string();
  if (::mkdtemp(pattern.data()) == nullptr) return failed("no directory for the trial");
  Served served;
  served.directory_ = std::move(pattern);
  served.isolated_ = what.isolation == Isolation::Process;
  served.with_ = what.with;
  if (what.tls != PeerTls::None) {
    auto made = make_trial_certificate(served.directory_);
    if (!made) return "no certificate for the trial: " + made.error();
    served.tls_ = *std::move(made);
  }

  json::array with;
  for (const auto& other : what.with)
    with.push_back({{"file", other.file}, {"config", other.config}});
  const auto request = file_of(json::serialize(json::object{
      {"directory", served.directory_ + "/data"},
      {"file", what.file},
      {"config", what.config},
      {"with", std::move(with)},
      {"protocols", json::array(what.protocols.begin(), what.protocols.end())},
      {"drain_ms", what.drain_ms},
      {"parent", ::getpid()},
      {"hands_back", what.hands_back},
      {"tls", what.tls != PeerTls::None},
      {"verify_incoming", what.tls == PeerTls::Mutual},
      {"isolated", what.isolation == Isolation::Process}}));
  if (!request.open()) return failed("no request for the trial");
  served.process_ = spawn(request.get(), served.directory_);
  if (served.process_ == 0) return failed("no process for the trial");
  served.ended_ = FileDescriptor{::pidfd_open(served.process_, 0)};
  if (auto problem = served.wait_until_ready(); !problem.empty()) return problem;
  return served;
}

Served::Served(Served&& other) noexcept
    : directory_{std::exchange(other.directory_, {})},
      process_{std::exchange(other.process_, 0)},
      ended_{std::move(other.ended_)},
      ports_{std::move(other.ports_)},
      tls_{std::move(other.tls_)},
      isolated_{other.isolated_},
      with_{std::move(other.with_)} {}

Served::~Served() {
  if (process_ != 0) {
    ::kill(process_, SIGKILL);
    static_cast<void>(reap());
  }
  std::error_code left; // what a plugin may have put there
  if (!directory_.empty()) fs::remove_all(directory_, left);
}

std::string Served::wait_until_ready() {
  // The socket is there before the plugins are, and answers once they are.
  const auto deadline = Clock::now() + kReadyLimit;
  for (;;) {
    auto status = ask(directory_ + "/data/control.sock", {{"command", "status"}}, kReadyLimit);
    if (status) {
      for (const auto& listener : status->at("listeners").as_array())
        ports_.push_back(port_of(listener.at("address").as_string()));
      ports_.erase(ports_.begin()); // the demultiplexed one
      return {};
    }
    if (ended_within(0ms)) {
      const auto ended = ended_early();
      const auto refused = behind(log(), "\nrefused: "); // a plugin's lines have a time in front
      return refused.empty() ? "while it was started " + ended : refused.front();
    }
    if (Clock::now() > deadline) return "it was not ready within a minute";
    pause();
  }
}

std::optional<Peer> Served::connect(std::size_t protocol) const {
  return Peer::connect(ports_[protocol], tls_ ? tls_->client(true) : nullptr);
}

std::vector<pid_t> Served::processes() const {
  if (!isolated_) return {process_};
  const auto asked = plugin();
  const auto* its = asked.if_contains("process");
  if (its == nullptr) return {process_}; // it has gone, which is seen elsewhere
  return {process_, its->at("pid").to_number<pid_t>()};
}

ProcessState Served::state() const {
  const auto add = [](std::vector<std::string>& all, const std::vector<std::string>& more) {
    all.insert(all.end(), more.begin(), more.end());
    std::ranges::sort(all);
  };
  ProcessState state;
  for (const auto process : processes()) {
    const auto its = observe(process);
    add(state.descriptors, its.descriptors);
    add(state.threads, its.threads);
    state.resident += its.resident;
  }
  return state;
}

std::uint64_t Served::allocated() const {
  std::uint64_t bytes = 0;
  for (const auto process : processes()) {
    const auto its = read_heap_gauge(directory_, process);
    if (its == 0) return 0;
    bytes += its;
  }
  return bytes;
}

ProcessState Served::settled(const ProcessState& before) const {
  const auto deadline = Clock::now() + kSettleLimit;
  for (;;) {
    auto now = state();
    if (held_beyond(before, now) == 0 || Clock::now() > deadline) return now;
    pause();
  }
}

json::object Served::plugin(std::string_view name) const {
  const auto answer = ask(
      directory_ + "/data/control.sock", {{"command", "plugin.why"}, {"name", name}}, kReadyLimit);
  if (!answer || !answer->contains("plugin")) return {};
  return answer->at("plugin").as_object();
}

boost::system::result<void, std::string> Served::swap(std::string_view name) const {
  const auto answer = follow(
      directory_ + "/data/control.sock",
      {{"command", "plugin.swap"}, {"name", name}, {"library", ""}, {"dry_run", false}},
      [](const json::object&) {},
      kReadyLimit);
  if (!answer) return answer.error().text;
  return {};
}

json::object Served::status() const {
  auto answer = ask(directory_ + "/data/control.sock", {{"command", "status"}}, kReadyLimit);
  return answer && answer->contains("listeners") ? *std::move(answer) : json::object{};
}

std::uint64_t Served::accepted() const {
  return accepted_by(status());
}

void Served::wait_for_accepted(std::uint64_t count, std::chrono::milliseconds limit) const {
  for (const auto deadline = Clock::now() + limit; Clock::now() < deadline; pause()) {
    const auto now = status();
    if (now.empty() || accepted_by(now) >= count) return;
  }
}

void Served::wait_for_drain(std::chrono::milliseconds limit) const {
  const auto deadline = Clock::now() + limit;
  while (behind(log(), "stopping signal=").empty() && Clock::now() < deadline)
    pause();
}

std::uint64_t Served::connections_left(std::chrono::milliseconds limit) const {
  const auto deadline = Clock::now() + limit;
  for (;;) {
    std::uint64_t left = 0;
    const auto asked = plugin();
    if (!asked.contains("generations")) return 0; // it has gone, which is seen elsewhere
    for (const auto& generation : asked.at("generations").as_array()) {
      const auto count = [&](std::string_view key) {
        const auto* number = generation.as_object().if_contains(key);
        return number == nullptr ? 0 : number->to_number<std::uint64_t>();
      };
      // What it dials it may keep; if that is ever more, its descriptors tell.
      left += count("connections") - std::min(count("connections"), count("own_connections"));
    }
    if (left == 0 || Clock::now() > deadline) return left;
    pause();
  }
}

std::string Served::unwell(std::chrono::milliseconds limit) const {
  // The plugins are asked in turn, and an answer is heard an interval later.
  std::this_thread::sleep_for(kTrialHealthInterval * (others() + 3));
  for (const auto deadline = Clock::now() + limit;; pause()) {
    auto sentence = text(plugin(), "unwell");
    if (sentence.empty() || Clock::now() > deadline) return sentence;
  }
}

std::uint64_t Served::failed() const {
  const auto asked = plugin();
  return asked.contains("errors") ? asked.at("errors").to_number<std::uint64_t>() : 0;
}

std::uint64_t Served::refused() const {
  if (isolated_ && tls_) return failed(); // the host closes both kinds as internal there
  const auto now = status();
  if (now.empty()) return 0;
  return now.at("connections").at("closed").at("refused").to_number<std::uint64_t>();
}

std::uint64_t Served::closed_as_internal() const {
  const auto errors = failed();
  return errors - std::min(errors, refused());
}

void Served::signal(int number) const {
  ::kill(process_, number);
}

bool Served::ended_within(std::chrono::milliseconds limit) const {
  pollfd ended{ended_.get(), POLLIN, 0};
  return ::poll(&ended, 1, static_cast<int>(limit.count())) == 1;
}

int Served::reap() {
  int status = 0;
  while (::waitpid(process_, &status, 0) < 0 && errno == EINTR) {
  }
  process_ = 0;
  return status;
}

std::string Served::end(std::chrono::milliseconds limit) {
  if (!ended_within(limit)) return "it had not ended after " + std::to_string(limit / 1s) + " s";
  return verdict(reap());
}

std::string Served::ended_early() {
  // One that crashes answers no more for a while before it has ended.
  if (!ended_within(plugin().empty() ? kDyingLimit : 0s)) return {};
  const auto how = verdict(reap());
  return how.empty() ? "it ended by itself" : how;
}

std::string Served::verdict(int wait_status) const {
  const bool stopped = !behind(log(), "listen: stopped").empty();
  if (WIFSIGNALED(wait_status)) {
    if (stopped && WTERMSIG(wait_status) == SIGINT) return {}; // the second one came too late
    const auto* name = ::sigabbrev_np(WTERMSIG(wait_status));
    return std::string{"it was ended by SIG"} + (name != nullptr ? name : "?") + crash_site();
  }
  if (WEXITSTATUS(wait_status) == 0)
    return stopped ? "" : "it was made to exit before it had stopped";
  auto clause = "it ended with exit code " + std::to_string(WEXITSTATUS(wait_status));
  for (const auto& error : errors())
    clause += "; " + error;
  return clause;
}

std::string Served::log() const {
  auto text = read_file(directory_ + "/log");
  return text ? *std::move(text) : std::string{};
}

std::vector<std::string> Served::retained() const {
  auto found = behind(log(), "plugin." + std::string{kUnderTrial} + ": retained reason=\"");
  for (auto& reason : found)
    reason.resize(std::min(reason.size(), reason.rfind('"')));
  return found;
}

std::vector<std::string> Served::forced() const {
  auto found = behind(log(), "plugin." + std::string{kUnderTrial} + ": generation ");
  for (auto& what : found)
    what.erase(0, what.find(' ') + 1);
  return found;
}

std::string Served::failed_drain() const {
  const auto found = behind(log(), "plugin " + std::string{kUnderTrial} + ": drain() ");
  return found.empty() ? "" : "drain() " + found.front();
}

std::vector<std::string> Served::failed_stops() const {
  return behind(log(), "plugin." + std::string{kUnderTrial} + ": stop() has said no: ");
}

std::vector<std::string> Served::left_to_process() const {
  return behind(log(), "plugin." + std::string{kUnderTrial} + ": ends with its process: ");
}

/// Of the OtherPlugin that has `name` in the configuration; empty for any other name.
std::string Served::other_file(std::string_view name) const {
  for (std::size_t number = 1; number <= with_.size(); ++number) {
    if (name == name_of_other(number)) return with_[number - 1].file;
  }
  return {};
}

/// What a line of crash/report_line.hpp says of a place and a call, as a clause.
std::string Served::site(const std::string& line) const {
  static const std::regex kSite{
      R"(thread=(\S+) (in(?: a call of)?) plugin (\S+) generation \d+ at offset (0x[0-9a-f]+))"};
  static const std::regex kCall{R"(last call into a plugin: (.*) of plugin (\S+))"};
  std::string clause;
  std::smatch said;
  if (std::regex_search(line, said, kSite)) {
    const auto other = other_file(said.str(3));
    clause = ' ' + said.str(2) + ' ' + (other.empty() ? "the plugin" : other + " (--with)") +
             " at offset " + said.str(4) + " (addr2line -e FILE " + said.str(4) + ") on thread " +
             said.str(1);
  }
  if (std::regex_search(line, said, kCall)) {
    const auto other = other_file(said.str(2));
    clause += ", during " + said.str(1) + (other.empty() ? "" : " of " + other);
  }
  return clause;
}

std::string Served::crash_site() const {
  constexpr std::string_view kMark = "switchyard: crashed ";
  const auto all = log();
  const auto lines = behind(all, kMark);
  if (lines.empty()) return {};
  auto clause = site(lines.front());
  if (const auto words = last_printed(std::string_view{all}.substr(0, all.find(kMark)));
      !words.empty())
    clause += ", after it had printed: " + words;
  return clause;
}

std::vector<std::string> Served::process_ends() const {
  constexpr std::string_view kReason = "reason=\"";
  std::vector<std::string> found;
  for (const auto& line : behind(log(), ": process ended pid=")) {
    const auto reason = line.find(kReason);
    if (reason == line.npos) continue;
    found.push_back(line.substr(reason + kReason.size()));
    found.back().resize(std::min(found.back().size(), found.back().rfind('"')));
  }
  return found;
}

std::string Served::sanitizer_report() const {
  // gcc's for undefined behaviour gives no summary.
  static const std::regex kReport{
      R"(([^ ]+:\d+:\d+: runtime error|SUMMARY: AddressSanitizer): .*)"};
  std::istringstream lines{log()};
  for (std::string line; std::getline(lines, line);) {
    line.resize(std::min(line.size(), kPrintedMax));
    if (std::smatch said; std::regex_search(line, said, kReport)) return clean(said.str());
  }
  return {};
}

std::string Served::stray_close() const {
  const auto lines = behind(log(), "switchyard: closed what was not open descriptor=");
  if (lines.empty()) return {};
  const auto& line = lines.front();
  return "descriptor " + line.substr(0, line.find(' ')) + " was closed when it was not open" +
         site(line);
}

std::set<std::string> Served::breaches() const {
  const auto found =
      behind(log(), "plugin." + std::string{kUnderTrial} + ": " + std::string{kBreachMark});
  return {found.begin(), found.end()}; // each generation says its own
}

bool Served::lost_descriptor_zero() const {
  const auto lost = [](pid_t process) {
    const fs::path open = "/proc/" + std::to_string(process) + "/fd";
    std::error_code none;
    const auto zero = fs::read_symlink(open / "0", none).native(); // a file_of() its request
    return !zero.starts_with("/memfd:request") && !fs::read_symlink(open / "2", none).empty();
  };
  return std::ranges::any_of(processes(), lost);
}

std::vector<std::string> Served::errors() const {
  std::vector<std::string> found;
  for (const auto* mark : {" error ", " critical "}) {
    for (auto& line : behind(log(), mark))
      found.push_back(std::move(line));
  }
  found.erase(std::unique(found.begin(), found.end()), found.end());
  if (found.size() > kErrorsTold) found.erase(found.begin(), found.end() - kErrorsTold);
  return found;
}

} // namespace switchyard::host
