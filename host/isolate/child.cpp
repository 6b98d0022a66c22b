#include <host/crash/boundary.hpp>
#include <host/crash/crash_box.hpp>
#include <host/crash/loaded_code.hpp>
#include <host/crash/signal_stack.hpp>
#include <host/crash/stray_close.hpp>
#include <host/isolate/channel.hpp>
#include <host/isolate/child.hpp>
#include <host/isolate/child_lane.hpp>
#include <host/isolate/isolated_command.hpp>
#include <host/isolate/request.hpp>
#include <host/log/log.hpp>
#include <host/plugin/child_process.hpp>
#include <host/plugin/descriptor.hpp>
#include <host/plugin/library.hpp>
#include <host/plugin/staging.hpp>
#include <host/serve/loop_service.hpp>
#include <host/services/failure.hpp>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>
#include <sys/prctl.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <functional>
#include <future>
#include <iostream>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <poll.h>
#include <stdexcept>
#include <string>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

namespace switchyard::host {
namespace {

namespace net = boost::asio;
using Clock = std::chrono::steady_clock;

/// How often the host is told what metrics stand at.
constexpr std::chrono::milliseconds kMetricsInterval{500};

/// Error lines that wait for room in the channel, which lesser ones have filled.
constexpr std::size_t kErrorsKeptMax = 16;

/// How often a swap's look sees whether a plugin that is behind its clients has caught up.
constexpr std::chrono::milliseconds kCatchUpInterval{10};

/// For what a stopped plugin may leave for a moment: a last post on its way back.
constexpr std::chrono::seconds kLeftoversLimit{1};

constexpr const char* kTooSlow =
    "it takes connections more slowly than they come: one has waited for ";

[[noreturn]] void leave(int code) {
  std::fflush(nullptr);
  ::_exit(code); // the plugin's destructors are none of our business
}

/// Does what needs threads or descriptors, or leaves: an abort would be held against the plugin.
void of_the_system(const std::function<void()>& step) {
  try {
    step();
  } catch (const std::runtime_error& refused) { // the standard's system_error, and Boost's
    std::fprintf(
        stderr, "the system does not give its process what it needs: %s\n", refused.what());
    leave(EXIT_FAILURE);
  }
}

/// The process: the plugin and its services, and what the host asks of it. Its functions are called
/// by the main thread, which is the plugin's [control].
class Process {
public:
  Process(IsolatedRequest request, Channel control)
      : request_{std::move(request)},
        control_{std::move(control)},
        config_{std::make_shared<const Config>(request_.config)},
        loop_service_{make_loop_service(config_->host.loops)},
        services_{
            {.write = writer(Author::Host),
             .enabled = [this](sy_log_level level) { return level >= request_.log_level; },
             .write_own = writer(Author::Plugin)},
            config_->limits.control_timeout / 2,
            request_.plugin.trial ? &server_names_ : nullptr},
        instance_services_{
            services_,
            loop_services(loop_service_, loops_),
            request_.plugin.name,
            required_ids(request_.plugin.verified.manifest)} {
    for (std::uint32_t i = 0; i < config_->host.loops; ++i)
      loops_.push_back(std::make_unique<LoopStages>(i, config_, log_.component("isolated")));
  }

  /// Does what it is told until it is to stop, or nobody is there to tell it.
  void run() {
    of_the_system([this] { open_lanes(); });
    for (;;) {
      const auto call = next();
      const auto* told = std::get_if<Call>(&call.message);
      if (told == nullptr) leave(EXIT_FAILURE);
      const auto outcome = carry_out(*told);
      tell_log_left();
      tell_metrics(); // those of init() before the generation that it follows takes them along
      tell(outcome);
      if (told->function == Function::Stop) return;
    }
  }

private:
  /// Waits for the next message.
  Channel::Received next() {
    for (;;) {
      auto received = control_.receive();
      if (received.heard == Channel::Heard::Whole) return received;
      if (received.heard != Channel::Heard::Nothing) leave(EXIT_FAILURE); // the host has gone
      pollfd readable{control_.descriptor(), POLLIN, 0};
      if (::poll(&readable, 1, static_cast<int>(kMetricsInterval.count())) != 0) continue;
      tell_log_left();
      tell_metrics();
    }
  }

  /// What has changed since the host was told. There may be no next time: this waits.
  void tell_metrics() {
    for (auto& sample : services_.metrics.samples(request_.plugin.name)) {
      if (!std::isfinite(sample.value)) continue; // a sum that has overflowed
      const auto known = told_.find(sample.name);
      if (known != told_.end() && known->second == sample.value) continue;
      tell(Counted{sample.counter, sample.value, sample.name, std::move(sample.help)});
      told_[sample.name] = sample.value;
    }
  }

  void tell(const Message& said) {
    static_cast<void>(control_.send_by(Clock::time_point::max(), said)); // else the host has gone
  }

  decltype(PluginLog::write) writer(Author author) {
    return [this, author](std::string_view, sy_log_level level, std::string_view line) {
      write_log({level, std::string{line}, author});
    };
  }

  /// On any thread, none of which waits for the host: what that does not take in time is counted.
  void write_log(LogLine said) {
    if (control_.send(said) == Channel::Sent::Whole) return;
    const std::lock_guard lock{log_mutex_};
    if (said.level == SY_LOG_ERROR && errors_kept_.size() < kErrorsKeptMax) {
      errors_kept_.push_back(std::move(said));
    } else {
      ++lost_lines_;
    }
  }

  void tell_log_left() {
    std::unique_lock lock{log_mutex_};
    auto lines = std::exchange(errors_kept_, {});
    if (const auto lost = std::exchange(lost_lines_, 0); lost != 0)
      lines.push_back(
          {SY_LOG_WARN, "lines of its log were lost count=" + std::to_string(lost), Author::Host});
    lock.unlock();
    for (const auto& line : lines)
      tell(line);
  }

  void open_lanes() {
    for (const auto& loop : loops_) {
      auto opened = next();
      if (!std::holds_alternative<LaneOpened>(opened.message) || !opened.descriptor.open())
        leave(EXIT_FAILURE);
      lanes_.push_back(std::make_unique<ChildLane>(*loop, std::move(opened.descriptor)));
    }
  }

  Answer carry_out(const Call& call) {
    sy_error error{.struct_size = sizeof(sy_error), .code = SY_OK, .text = {}};
    const auto status = [&]() -> sy_status {
      switch (call.function) {
      case Function::Init: return init(error);
      case Function::Start: return make("start()", [&] { return api_->start(instance_, &error); });
      case Function::Activate: return activate(error);
      case Function::Health: return health(error);
      case Function::Turn: return turn(error);
      case Function::TakeLast: return take_last();
      case Function::Drain: return drain(call.deadline);
      case Function::AbortAll: return abort_all();
      case Function::Stop: return stop(error);
      case Function::Count: break;
      }
      return SY_INVALID;
    }();
    return status == SY_OK ? Answer{} : Answer{status, std::string{said(error)}};
  }

  template <class Body>
  sy_status make(const char* function, const Body& body) {
    if (instance_ == nullptr) return SY_INVALID;
    const BoundaryCrossed crossed{function, request_.plugin.name.c_str()};
    return body();
  }

  /// A rehearsal forgives who lacks providers every failure of init(), but no end of its process.
  sy_status not_loaded(const Refusal& why, sy_error& error) {
    if (request_.plugin.verified.manifest.requires_.empty())
      return fail(&error, SY_INVALID, why.text);
    tell(LogLine{SY_LOG_ERROR, why.text, Author::Host});
    leave(EXIT_FAILURE);
  }

  sy_status init(sy_error& error) {
    const auto& [name, path, staged, sha256, generation, verified, trial, coming] = request_.plugin;
    // Only what the plugin dials needs them, and it dials nobody before activate(). The files may
    // have moved since the configuration was read.
    const auto may_dial = !trial || verified.manifest.rehearse;
    const auto* tls = config_->tls && may_dial ? &*config_->tls : nullptr;
    auto contexts = TlsContexts::load(tls, {});
    if (!contexts) {
      const auto* const until = trial ? "in its rehearsal" : "until it is swapped";
      const auto line = std::string{"has no certificates to dial with "} + until + " why=\"" +
                        contexts.error() + '"';
      write_log({trial ? SY_LOG_INFO : SY_LOG_ERROR, line, Author::Host});
      contexts = TlsContexts::load(nullptr, {});
    }
    for (const auto& loop : loops_) {
      loop->tls = *contexts;
      of_the_system([&] { loop->loop.start(); });
    }
    // The host puts the plugin's name in front.
    if (const auto ours = judge_place_of_copy(staged, path); !ours)
      return not_loaded(ours.error(), error);
    auto library = Library::open({}, path, staged, verified.platform);
    if (!library) return not_loaded(library.error(), error);
    library_ = *std::move(library);
    const auto [code, offset] = Library::code_of(staged);
    code_.emplace(code.data(), code.size(), offset, name, generation, sha256);
    api_ = &library_.descriptor();
    if (const auto judged = check_descriptor({}, path, *api_, verified); !judged)
      return fail(&error, SY_INVALID, judged.error().text);
    const BoundaryCrossed crossed{"init()", name.c_str()};
    const sy_string settings{request_.settings.data(), request_.settings.size()};
    const auto status = api_->init(&instance_services_.host, settings, &instance_, &error);
    if (status != SY_OK) return status;
    if (instance_ == nullptr) return fail(&error, SY_INTERNAL, "it gives no instance");
    instance_services_.phase = ServicePhase::Running;
    return SY_OK;
  }

  sy_status activate(sy_error& error) {
    const auto status = make("activate()", [&] { return api_->activate(instance_, &error); });
    if (status != SY_OK) return status;
    served_.emplace(
        ServedCode{*api_, instance_, request_.plugin.verified.manifest, instance_services_});
    on_each_lane([this](ChildLane& lane) { lane.serve(*served_); });
    return SY_OK;
  }

  /// Also of the loops: clients that stay for days bring no connection that would show a stuck one.
  sy_status health(sy_error& error) {
    too_slow_ = false; // it has been kept all the same
    const auto now = Clock::now();
    if (instance_services_.turns == 0) {
      turns_due_ = now + config_->limits.control_timeout;
      static_cast<void>(instance_services_.loops_left(now)); // the next call looks
    } else if (now >= turns_due_) {
      return fail(&error, SY_TIMED_OUT, "a loop has had no turn for limits.control_timeout");
    }
    if (is_behind(now - config_->limits.control_timeout))
      return fail(&error, SY_BUSY, kTooSlow + std::string{"limits.control_timeout"});
    return make("health()", [&] { return api_->health(instance_, &error); });
  }

  /// For a swap, whose window may be over before health() would find a loop stuck or behind.
  sy_status turn(sy_error& error) {
    const auto asked = Clock::now();
    const auto until = asked + config_->limits.control_timeout * 3 / 4; // the rest is for health()
    const std::string share = "three quarters of limits.control_timeout";
    if (!instance_services_.loops_left(until))
      return fail(&error, SY_TIMED_OUT, "a loop has had no turn for " + share);
    while (is_behind(asked) && Clock::now() < until)
      std::this_thread::sleep_for(kCatchUpInterval);
    too_slow_ = is_behind(asked);
    return too_slow_ ? fail(&error, SY_BUSY, kTooSlow + share) : SY_OK;
  }

  [[nodiscard]] bool is_behind(Clock::time_point time) const {
    return std::ranges::any_of(lanes_, [time](const auto& lane) { return lane->is_behind(time); });
  }

  sy_status take_last() {
    // Most of what drain() may take: at the end of the server nobody else would serve them. Who
    // waits for one that a swap has found too slow is served sooner by the version before.
    const auto share = too_slow_ ? Clock::duration{} : config_->limits.control_timeout * 3 / 4;
    on_each_lane([share](ChildLane& lane) { lane.take_last(share); });
    return SY_OK;
  }

  sy_status drain(std::uint64_t deadline) {
    // The plugin hears of what the host has copied since: a loop that was polling then does so
    // again behind the first turn, and has queued what it found by the second. A busy one is not
    // waited for.
    const auto until = Clock::now() + config_->limits.control_timeout / 16;
    static_cast<void>(instance_services_.loops_left(until) && instance_services_.loops_left(until));
    instance_services_.draining = true;
    instance_services_.cancel_dials();
    return make("drain()", [&] {
      const auto done = [](void* context) { static_cast<Process*>(context)->tell(Drained{}); };
      return api_->drain(instance_, deadline, done, this);
    });
  }

  sy_status abort_all() {
    instance_services_.draining = true;
    return make("abort_all()", [&]() -> sy_status {
      api_->abort_all(instance_);
      return SY_OK;
    });
  }

  void warn(const std::string& clause) {
    const auto generation = std::to_string(request_.plugin.generation);
    tell(LogLine{SY_LOG_WARN, "generation " + generation + ' ' + clause, Author::Host});
  }

  sy_status stop(sy_error& error) {
    tell_metrics();
    instance_services_.draining = true;
    instance_services_.cancel_dials();
    const auto limit = Clock::now() + config_->limits.control_timeout;
    if (instance_services_.connections != 0) static_cast<void>(abort_all());
    static_cast<void>(instance_services_.dials_ended(limit));
    if (!instance_services_.loops_left(limit))
      return fail(&error, SY_TIMED_OUT, "a loop does not return from it");
    const auto status = make("stop()", [&] { return api_->stop(instance_, &error); });
    const auto forgotten = instance_services_.stopped(limit);
    if (status != SY_OK) return status;
    if (!forgotten.empty()) warn(forgotten);
    if (const auto closed = instance_services_.close_forgotten(); !closed.empty()) {
      warn(closed);
      if (!instance_services_.loops_left(limit))
        return fail(&error, SY_TIMED_OUT, "a loop does not return from it");
    }
    const auto still_called =
        !instance_services_.callbacks_left(Clock::now() + kLeftoversLimit).empty();
    const auto destroyed = make("destroy()", [&]() -> sy_status {
      if (!still_called) api_->destroy(std::exchange(instance_, nullptr));
      return SY_OK;
    });
    const auto left = instance_services_.leftovers(Clock::now() + kLeftoversLimit);
    if (!left.empty()) tell(LogLine{SY_LOG_WARN, "ends with its process: " + left, Author::Host});
    return destroyed;
  }

  /// Runs `task` on every loop and waits; the host ends a process that waits for too long.
  void on_each_lane(const std::function<void(ChildLane&)>& task) {
    std::vector<std::future<void>> ends;
    for (std::size_t at = 0; at < lanes_.size(); ++at) {
      const auto end = std::make_shared<std::promise<void>>();
      ends.push_back(end->get_future());
      net::post(loops_[at]->loop.executor(), [&task, end, lane = lanes_[at].get()] {
        task(*lane);
        end->set_value();
      });
    }
    for (const auto& end : ends)
      end.wait();
  }

  IsolatedRequest request_;
  const Channel control_;
  std::mutex log_mutex_; ///< for the next two
  std::vector<LogLine> errors_kept_;
  std::uint64_t lost_lines_ = 0;
  std::map<std::string, double> told_; ///< of each metric
  Clock::time_point turns_due_;        ///< of the loops, as health() has asked for them
  bool too_slow_ = false;              ///< at the last turn(), and not asked for its health since
  Log log_{spdlog::level::warn, LogFormat::Plain};
  std::shared_ptr<const Config> config_;
  Loops loops_;
  const sy_loops loop_service_;
  ServerNames server_names_; ///< of a trial: nobody asks for them
  Services services_;
  InstanceServices instance_services_;
  std::vector<std::unique_ptr<ChildLane>> lanes_; ///< one a loop
  Library library_;
  std::optional<LoadedCode> code_;
  const sy_plugin* api_ = nullptr;
  sy_instance* instance_ = nullptr;
  std::optional<ServedCode> served_;
};

} // namespace

void run_isolated() {
  std::signal(SIGPIPE, SIG_IGN); // a peer that has gone is an error code of the write
  std::signal(SIGXFSZ, SIG_IGN); // and so is a file beyond `ulimit -f`
  // A service is told to stop by a signal to each of its processes: when this one ends, the host
  // says.
  for (const int of_the_host : {SIGTERM, SIGINT, SIGHUP})
    std::signal(of_the_host, SIG_IGN);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, "isolated-plugin"); // for ps and the crash box; else it is "exe"
  // Their lines go to the host's log, behind one that the plugin may not have ended.
  static_cast<void>(install_crash_box("/dev/null", "\n"));
  tell_stray_closes("\n");
  const SignalStack for_crashes; // this is the plugin's control thread
  ::fcntl(kIsolatedControl, F_SETFD, FD_CLOEXEC);
  std::setvbuf(stdout, nullptr, _IOLBF, 0); // a pipe to the log: no line is to be lost in a crash

  auto request = parse_isolated_request(std::string{std::istreambuf_iterator<char>{std::cin}, {}});
  if (!request) {
    std::fputs("no request of a server: this command is not for people\n", stderr);
    leave(EXIT_FAILURE);
  }
  if (request->plugin.trial) give_way_to_the_server();
  // It is left as it is, with its loops: the end of the process ends all of it.
  Process* process = nullptr;
  of_the_system([&] {
    process = new Process{*std::move(request), Channel{FileDescriptor{kIsolatedControl}}};
  });
  process->run();
  leave(EXIT_SUCCESS);
}

} // namespace switchyard::host
