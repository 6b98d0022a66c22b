#include <host/cluster/cluster.hpp>
#include <host/cluster/plugin_commands.hpp>
#include <host/config/parse.hpp>
#include <host/control/request.hpp>
#include <host/control/server.hpp>
#include <host/crash/crash_box.hpp>
#include <host/crash/signal_stack.hpp>
#include <host/crash/stray_close.hpp>
#include <host/file/file_descriptor.hpp>
#include <host/file/new_file.hpp>
#include <host/file/trusted_user.hpp>
#include <host/json/member.hpp>
#include <host/loop/memory_trim.hpp>
#include <host/reload/reloads.hpp>
#include <host/serve/requests.hpp>
#include <host/serve/run.hpp>
#include <host/serve/server.hpp>
#include <host/serve/supervisor.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <spdlog/spdlog.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

namespace switchyard::host {

namespace json = boost::json;
namespace net = boost::asio;

namespace {

/// How long a reload by signal waits when a swap has not ended.
constexpr std::chrono::seconds kPostponed{1};

/// What ending may take beyond its limits, before the supervisor is to think that it hangs.
constexpr std::chrono::seconds kStopMargin{10};

/// Of each generation: drain(), abort_all(), stop() and destroy().
constexpr int kCallsToEnd = 4;

/// Whether SIGHUP would do what `request` asks for, and it takes that.
bool may_come_later(const json::object& request, const Config& config) {
  return text(request, "command") == "reload" && flag(request, "or_later") &&
         flag(request, "keep") && !flag(request, "dry_run") && is_about(request, config);
}

spdlog::level::level_enum level_of(ReloadEnd how) {
  if (how == ReloadEnd::Done) return spdlog::level::info;
  return how == ReloadEnd::DoneBut ? spdlog::level::warn : spdlog::level::err;
}

/// The main thread: signals and the command line, until a signal has ended the server.
class Control {
public:
  Control(Server& server, Log& log)
      : server_{server},
        config_{server.config()},
        everything_{log},
        log_{log.component("control")} {}

  /// Opens the control socket; a sentence when it cannot.
  std::optional<std::string> listen() {
    const auto& directory = config_.host.data_dir;
    if (const auto made = make_directories(directory); !made)
      return "host.data_dir " + directory + " cannot be made: " + made.error().message();

    struct stat found {};

    // Before anything is made there: what root leaves, the server's own user could not open.
    if (::stat(directory.c_str(), &found) == 0 && !is_trusted_user(found.st_uid)) {
      return "host.data_dir " + directory + " belongs to user " + std::to_string(found.st_uid) +
             ": run the server as that user, or give this one a directory of its own";
    }
    if (auto problem = open_socket()) return problem;
    // What a swap or a crash leaves there is for one server.
    held_ = FileDescriptor{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (::flock(held_.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) return std::nullopt;
    return "another server has host.data_dir " + directory + ": give this one its own";
  }

  /// Takes up what servers before this one have left: versions that were swapped in, which `config`
  /// follows, and a crash. Has a crash of this one remembered. A sentence when it cannot.
  std::optional<std::string> recall(Config& config) {
    auto records = SwapRecords::open(config.host.data_dir);
    if (!records) return records.error();
    records_.emplace(*std::move(records));
    records_->tidy();
    const auto file = config_.host.data_dir + "/crash";
    if (const auto crash = read_crash_record(file)) {
      log_->error(
          "the server before this one has crashed signal={} plugin={} generation={} "
          "function=\"{}\"",
          crash->signal,
          crash->plugin,
          crash->generation,
          crash->function);
      const auto sentence = records_->crashed(*crash);
      if (const auto& unsaved = records_->unsaved(); !unsaved.empty())
        return "that crash cannot be counted, and " + unsaved + "; mend that and start again";
      if (sentence) log_->error("{}", *sentence);

    } else if (struct stat left{}; ::stat(file.c_str(), &left) == 0 && left.st_size != 0) {
      log_->error(
          "{} is not empty, but holds no record that can be read: the server before this one may "
          "have crashed, which is held against no plugin",
          file);
    }

    ::unlink(file.c_str());
    // "critical" and "error", in the words of sd-daemon(3)
    const bool journal = everything_.format() == LogFormat::Journal;
    if (!install_crash_box(file, journal ? "<2>" : ""))
      log_->warn("a crash would leave no record: {}", file);
    make_exit_a_crash();
    tell_stray_closes(journal ? "<3>" : "");
    for (const auto& sentence : records_->overlay(config))
      log_->warn("{}", sentence);
    return std::nullopt;
  }

  /// After recall(). What keeps the server from starting, a sentence each.
  std::vector<std::string> start() {
    if (auto back = records_->steps_back(config_); !back.empty()) return back;
    auto problems = server_.start();
    records_->add_way_out(config_, problems);
    return problems;
  }

  /// Returns when the server, which has started, has drained, or has had the time to.
  void run(std::chrono::milliseconds health_interval) {
    for (const auto& plugin : server_.plugins().plugins()) {
      if (plugin->serving().state() == PluginState::Serving) records_->started(*plugin);
    }
    for (const auto& sentence : records_->remove_others(config_))
      log_->warn("{}", sentence);
    const SwapSurroundings plugins{
        context_,
        server_.config(),
        server_.plugins(),
        server_.services(),
        *records_,
        [this] { server_.switch_routes(); },
        [this] { return server_.follow_plugins(); },
        [this] { return server_.stuck_loop(); },
        std::bind_front(&Server::give_trial, &server_),
        std::bind_front(&Server::blocked_by, &server_)};
    swaps_.emplace(plugins);
    reloads_.emplace(ReloadSurroundings{
        plugins,
        *swaps_,
        [this](const Config& next, const RouteTable& routes, std::vector<std::string>& warnings) {
          return server_.judge(next, routes, warnings);
        },
        [this](const Config& next, const RouteTable& routes) { return prepare(next, routes); },
        [this](ReloadEnd how, const std::string& line) {
          log_->log(level_of(how), "{}", line);
          net::post(*context_, [this] { say_when_reloaded(); }); // it is answered then
        }});
    const auto post = [context = context_](std::function<void()> run) {
      net::post(*context, std::move(run));
    };
    cluster_.emplace(server_.services().interfaces, post);
    plugins_.emplace(server_.services().interfaces, post);
    wait_for_signal();
    look_after();
    look_at_health(health_interval);
    context_->run();
    save_records();
  }

private:
  std::optional<std::string> open_socket() {
    auto socket = ControlServer::listen(
        *context_, control_socket(config_.host), std::bind_front(&Control::dispatch, this));
    if (!socket) return socket.error();
    socket_ = std::move(*socket);
    return std::nullopt;
  }

  ControlReply dispatch(const json::object& request) {
    if (!swaps_) return failure("the server is starting or stopping");
    if (const auto mistake = mistake_in(request)) return failure(*mistake);
    if (const auto why = reload_waits(); why && may_come_later(request, config_)) {
      hang_up();
      return json::object{{"postponed", *why}};
    }
    return Requests{server_, *swaps_, *reloads_, *records_, *cluster_, *plugins_}.answer(request);
  }

  /// Somebody has cleaned up, and there would be no swap until a restart. A directory that has gone
  /// is not made again.
  void keep_socket() {
    if (socket_ && socket_->is_there()) return;
    const std::filesystem::path path = control_socket(config_.host);
    if (std::exchange(socket_, nullptr))
      log_->error("the control socket has gone: {}", path.native());
    std::error_code none;
    if (path.has_parent_path() && !std::filesystem::exists(path.parent_path(), none)) return;
    const auto problem = open_socket().value_or("");
    if (problem.empty()) log_->warn("the control socket is there again");
    if (std::exchange(no_socket_, problem) != problem && !problem.empty())
      log_->error("{}", problem);
  }

  void look_after() {
    look_.expires_after(LoopWatch::kInterval);
    look_.async_wait([this](boost::system::error_code) {
      server_.look_at_loops();
      server_.look_at_certificate();
      server_.look_at_capacity();
      if (watched_ && !server_.stuck_loop()) tell_supervisor("WATCHDOG=1");
      save_records();
      keep_socket();
      look_after();
    });
  }

  void look_at_health(std::chrono::milliseconds interval) {
    health_look_.expires_after(interval);
    health_look_.async_wait([this, interval](boost::system::error_code) {
      if (!reloads_->under_way()) server_.look_at_plugins();
      look_at_health(interval);
    });
  }

  /// Tries again what the disk has not taken, and says when that begins and ends.
  void save_records() {
    records_->save_again();
    const auto& unsaved = records_->unsaved();
    if (std::exchange(unsaved_, unsaved) == unsaved) return;
    if (unsaved.empty()) return log_->warn("the next start will use the versions that serve now");
    log_->error("{}", unsaved);
  }

  void wait_for_signal() {
    signals_.async_wait([this](boost::system::error_code, int signal) {
      take(signal);
      wait_for_signal();
    });
  }

  void take(int signal) {
    if (signal == SIGHUP) {
      if (!draining_) tell_supervisor("RELOADING=1");
      said_reloading_ = true;
      unattended_.reset(); // that may have read the file of before
      return hang_up();
    }
    if (!std::exchange(draining_, true)) return drain(signal);
    // From the terminal a second time: who does not wait for the drain need not. SIGTERM changes
    // nothing, for some send it twice (timeout(1)).
    if (signal == SIGINT) context_->stop();
  }

  /// What a reload would be refused for now, and not later.
  [[nodiscard]] std::optional<std::string> reload_waits() const {
    if (draining_) return std::nullopt;
    if (reloads_->under_way()) return "another is under way";
    return swaps_->open();
  }

  /// A reload that nobody waits for, and that nobody can be asked about: swapped versions stay.
  /// `said` is what it was last said to wait for.
  void hang_up(const std::string& said = {}) {
    const auto waits = reload_waits();
    if (!waits) {
      postponed_.cancel(); // this is that one too
      unattended_ = reloads_->reload(Swapped::Keep, false);
      return;
    }
    if (*waits != said) log_->info("reload waits: {}", *waits);
    postponed_.expires_after(kPostponed);
    postponed_.async_wait([this, why = *waits](boost::system::error_code again) {
      if (!again) hang_up(why);
    });
  }

  /// The supervisor waits for the reload of the last SIGHUP: others may end or be refused before.
  void say_when_reloaded() {
    if (draining_ || !unattended_ || !unattended_->ended()) return;
    unattended_.reset();
    if (std::exchange(said_reloading_, false)) tell_supervisor("READY=1");
  }

  /// What Reloads needs of the server, and of the log.
  boost::system::result<ReloadSurroundings::Follow, std::vector<std::string>>
  prepare(const Config& next, const RouteTable& routes) {
    auto prepared = server_.prepare(next, routes);
    if (!prepared) return prepared.error();
    return ReloadSurroundings::Follow{
        [this, prepared = std::make_shared<Server::Prepared>(*std::move(prepared))] {
          everything_.set_level(log_level(config_.host.log_level));
          return server_.follow(std::move(*prepared));
        }};
  }

  void ask_for_time_to_stop() {
    auto longest = config_.limits.drain_timeout + 2 * config_.limits.control_timeout;
    for (const auto& plugin : server_.plugins().plugins()) // they are called one after the other
      plugin->each([&](Instance&) { longest += kCallsToEnd * config_.limits.control_timeout; });
    const auto time = std::chrono::duration_cast<std::chrono::microseconds>(longest + kStopMargin);
    tell_supervisor("STOPPING=1\nEXTEND_TIMEOUT_USEC=" + std::to_string(time.count()));
  }

  void drain(int signal) {
    log_->info("stopping signal={}", signal);
    ask_for_time_to_stop();
    reloads_->end();
    if (postponed_.cancel() != 0) hang_up(); // the log was to say how it ends: refused
    swaps_->end([this] { ask_for_time_to_stop(); });
    // Shared with a plugin that drains too late and then tells nobody.
    server_.begin_drain([this, context = context_] { net::post(*context, [this] { drained(); }); });
    deadline_.expires_after(config_.limits.drain_timeout);
    deadline_.async_wait([this](boost::system::error_code) {
      server_.cut_short();
      deadline_.expires_after(config_.limits.control_timeout);
      deadline_.async_wait([this](boost::system::error_code) { context_->stop(); });
    });
  }

  /// Whoever waits for a swap that has just ended is told first.
  void drained() {
    if (!socket_) return context_->stop();
    socket_->after_answers([this] { context_->stop(); });
  }

  Server& server_;
  const Config& config_;
  Log& everything_;
  std::shared_ptr<spdlog::logger> log_;
  const std::shared_ptr<net::io_context> context_ = std::make_shared<net::io_context>(1);
  net::signal_set signals_{*context_, SIGTERM, SIGINT, SIGHUP};
  net::steady_timer deadline_{*context_};
  net::steady_timer postponed_{*context_};
  net::steady_timer look_{*context_};
  net::steady_timer health_look_{*context_};
  const bool watched_ = std::getenv("WATCHDOG_USEC") != nullptr; ///< sd_watchdog_enabled(3)
  bool draining_ = false;
  std::unique_ptr<ControlServer> socket_;
  std::string no_socket_; ///< why, as logged
  FileDescriptor held_;   ///< host.data_dir, locked
  std::optional<SwapRecords> records_;
  std::string unsaved_; ///< of them, as logged
  std::optional<Swaps> swaps_;
  std::optional<Reloads> reloads_;
  std::optional<ControlReply> unattended_; ///< of the reload that hang_up() has begun
  bool said_reloading_ = false;            ///< to the supervisor, who waits for READY=1
  std::optional<Cluster> cluster_;
  std::optional<PluginCommands> plugins_;
};

/// Asio gives them their default back when it lets go of them, and a second SIGTERM would make a
/// death of an orderly end.
void take_no_more_signals() noexcept {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP})
    sigaddset(&signals, signal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

} // namespace

int run(const Config& config, const Complain& complain, std::chrono::milliseconds health_interval) {
  std::signal(SIGPIPE, SIG_IGN); // a peer that has gone is an error code of the write
  std::signal(SIGXFSZ, SIG_IGN); // and so is a file beyond `ulimit -f`
  const SignalStack for_crashes; // this thread calls into plugins for the command line
  Log log{
      log_level(config.host.log_level), log_format(STDERR_FILENO, std::getenv("JOURNAL_STREAM"))};
  auto inherited = Inherited::take();
  if (!inherited) {
    complain({inherited.error()});
    return EXIT_FAILURE;
  }
  std::optional<Server> server;
  std::optional<Control> control;
  try {
    control.emplace(server.emplace(config, log, *std::move(inherited)), log);
  } catch (const std::runtime_error& refused) { // the standard's system_error, and Boost's
    complain(
        {std::string{"no descriptors for the loops (LimitNOFILE, ulimit -n): "} + refused.what()});
    return EXIT_FAILURE;
  }
  // The socket first: of two servers with one data directory the second is not to take a single
  // connection. Whoever asks meanwhile gets the answer once the start is over.
  std::vector<std::string> problems;
  if (auto problem = control->listen()) {
    problems.push_back(std::move(*problem));
  } else if (auto unusable = control->recall(server->config())) {
    problems.push_back(std::move(*unusable));
  } else {
    problems = control->start();
  }
  const int code = problems.empty() ? EXIT_SUCCESS : EXIT_FAILURE;
  if (problems.empty()) {
    trim_heap(); // of what only the start has needed
    log.component("listen")->info("ready");
    tell_supervisor("READY=1");
    control->run(health_interval);
  } else {
    complain(problems);
  }
  const auto end = server->finish();
  take_no_more_signals();
  allow_exit();
  if (problems.empty()) log.component("listen")->info("stopped");
  if (end == Server::End::CodeLeft) {
    std::fflush(nullptr);
    std::_Exit(code); // not through destructors that its threads may still be using
  }
  return code;
}

} // namespace switchyard::host
