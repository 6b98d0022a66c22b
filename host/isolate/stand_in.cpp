#include <host/isolate/backoff.hpp>
#include <host/isolate/isolated_process.hpp>
#include <host/isolate/lane.hpp>
#include <host/isolate/request.hpp>
#include <host/isolate/shown_metrics.hpp>
#include <host/isolate/stand_in.hpp>
#include <host/log/clean.hpp>
#include <host/plugin/control_call.hpp>
#include <host/plugin/refusal.hpp>
#include <host/services/failure.hpp>
#include <host/services/instance_services.hpp>
#include <host/services/signals_blocked.hpp>

#include <boost/asio/post.hpp>
#include <boost/assert.hpp>
#include <sys/eventfd.h>

#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <pthread.h>
#include <system_error>
#include <thread>
#include <utility>

namespace switchyard::host {
namespace {

namespace net = boost::asio;
using Clock = std::chrono::steady_clock;

/// The functions of one generation, and the thread that has its process: starts it, hears it, and
/// starts it again. That a process is there, and what it is asked, is settled on this thread alone.
class StandIn final : public IsolatedCode {
public:
  StandIn(const IsolationSurroundings& around, StagedPlugin plugin)
      : around_{around},
        plugin_{std::move(plugin)},
        process_{
            around.program,
            {[this](const LogLine& line) { pass_on(line); },
             [this](const Counted& counted) { shown_.follow(*services_, counted); },
             [this] { plugin_drained(); },
             [this](const Answer& answer) { note_health(answer); }}},
        backoff_{around.config.limits.restart_delay} {}

  ~StandIn() override { end_thread(); }

  StandIn(const StandIn&) = delete;
  StandIn& operator=(const StandIn&) = delete;

  [[nodiscard]] const sy_plugin& api() const noexcept override;

  [[nodiscard]] sy_instance* handle() noexcept override {
    return reinterpret_cast<sy_instance*>(this);
  }

  [[nodiscard]] IsolatedStanding standing() const override {
    const std::lock_guard lock{mutex_};
    return standing_;
  }

  void ask_for_health() override {
    health_wanted_ = true;
    ::eventfd_write(wake_.get(), 1);
  }

  [[nodiscard]] OrRefusal<void> last_health() const override;

  void give_up() override {
    const std::lock_guard lock{mutex_};
    if (!end_at_) end_at_ = Clock::now() + around_.config.limits.drain_timeout;
    ::eventfd_write(wake_.get(), 1);
  }

private:
  /// A call that the control thread waits for.
  struct Wish {
    Call call;
    Clock::time_point until;
    bool begun = false;
    std::optional<Answer> answer{};
  };

  static StandIn& of(sy_instance* instance) { return *reinterpret_cast<StandIn*>(instance); }

  // The functions of sy_plugin; the control thread's but for serve.
  sy_status init(const sy_host* host, sy_string settings, sy_error* error);
  sy_status serve(std::uint32_t protocol, sy_connection* connection);
  sy_status drain(std::uint64_t deadline, sy_drain_done done, void* context);
  sy_status ask(Call call, sy_error* error);
  void end_thread();

  /// Under the mutex.
  [[nodiscard]] std::string no_process() const {
    return "its process has ended (" + standing_.last_end + ")";
  }

  // The thread's.
  void run();
  [[nodiscard]] Wish* next_wish();
  void fulfil(Wish& wish);
  [[nodiscard]] Answer carry_out(const Call& call, Clock::time_point until);
  [[nodiscard]] Answer begin(Clock::time_point until);
  [[nodiscard]] Answer begin_drain(const Call& call, Clock::time_point until);
  [[nodiscard]] Answer
  exchange(const Call& call, Clock::time_point until, const char* if_late = nullptr);
  void wait(std::optional<Clock::time_point> until);
  void wind_up(Clock::time_point end_at);
  void pass_health_on();
  void note_health(const Answer& answer);
  void restart();
  void serve_now();
  void plugin_drained();
  void drained();
  void stop(Clock::time_point until);
  std::string bury(std::string why = {});
  void log(sy_log_level level, const std::string& line) const;
  void pass_on(const LogLine& line) const;

  void on_each_lane(void (*task)(Lane&)) {
    for (std::size_t at = 0; at < lanes_.size(); ++at)
      on_lane(at, [task](Lane& lane) { task(lane); });
  }

  /// Runs `task` on the loop of a lane. The instance is not unloaded before it has.
  template <class Task>
  void on_lane(std::size_t at, Task task) {
    services_->posts.fetch_add(1, std::memory_order_relaxed);
    net::post(
        around_.loops[at]->loop().executor(),
        [lane = lanes_[at], services = services_, task = std::move(task)]() mutable {
          task(*lane);
          lane.reset();
          services->ended(services->posts);
        });
  }

  /// Until all such tasks have run.
  void wait_for_lanes(Clock::time_point until) const {
    std::unique_lock lock{services_->shared.ends.mutex};
    services_->shared.ends.wait_until(lock, until, [&] { return services_->posts == 0; });
  }

  const IsolationSurroundings around_; ///< a copy: one that is given up outlives who has made it
  const StagedPlugin plugin_;
  InstanceServices* services_ = nullptr; ///< from init on
  std::string request_;
  std::chrono::milliseconds limit_{};
  std::vector<std::shared_ptr<Lane>> lanes_; ///< one a loop

  std::atomic<bool> health_wanted_ = false;

  mutable std::mutex mutex_; ///< of what follows
  std::condition_variable changed_;
  Wish* wish_ = nullptr;
  bool leave_ = false;
  std::optional<Clock::time_point> end_at_; ///< once it is given up
  IsolatedStanding standing_;
  Answer health_;                               ///< the last of this process
  std::optional<Clock::time_point> health_due_; ///< while it owes one
  sy_drain_done drain_done_ = nullptr;
  void* drain_context_ = nullptr;

  std::thread thread_;

  // The thread's.
  IsolatedProcess process_;
  ShownMetrics shown_;
  Backoff backoff_;
  std::optional<Clock::time_point> restart_at_;
  bool active_ = false;     ///< a process that ends is started again
  bool drains_ = false;     ///< it was asked to, and has not said that it is done
  bool loop_stuck_ = false; ///< a swap has found one so, and it has not been well since
  bool over_ = false;
  FileDescriptor wake_; ///< from init on; readable when there is a wish
};

const sy_plugin& StandIn::api() const noexcept {
  static constexpr sy_plugin kFunctions{
      .magic = SY_PLUGIN_MAGIC,
      .struct_size = sizeof(sy_plugin),
      .abi_major = SY_ABI_MAJOR,
      .abi_minor = SY_ABI_MINOR,
      .flags = 0,
      .id = "",
      .version = "",
      .manifest = "",
      .check_config = nullptr,
      .init =
          [](const sy_host* host, sy_string settings, sy_instance** instance, sy_error* error) {
            return of(*instance).init(host, settings, error);
          },
      .start = [](sy_instance* i, sy_error* error) { return of(i).ask({Function::Start}, error); },
      .activate = [](sy_instance* i,
                     sy_error* error) { return of(i).ask({Function::Activate}, error); },
      .serve = [](sy_instance* i,
                  std::uint32_t protocol,
                  sy_connection* connection) { return of(i).serve(protocol, connection); },
      .serve_descriptor = nullptr,
      .health = [](sy_instance* i,
                   sy_error* error) { return of(i).ask({Function::Health}, error); },
      .drain =
          [](sy_instance* i, std::uint64_t deadline, sy_drain_done done, void* context) {
            return of(i).drain(deadline, done, context);
          },
      .abort_all =
          [](sy_instance* i) { static_cast<void>(of(i).ask({Function::AbortAll}, nullptr)); },
      .stop = [](sy_instance* i, sy_error* error) { return of(i).ask({Function::Stop}, error); },
      .destroy = [](sy_instance* i) { of(i).end_thread(); },
      .query = nullptr,
      .quiesce = nullptr,
      .take_over = nullptr};
  return kFunctions;
}

sy_status StandIn::init(const sy_host* host, sy_string settings, sy_error* error) {
  services_ = &InstanceServices::of(host);
  wake_ = FileDescriptor{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  if (!wake_.open())
    return fail(error, SY_LIMIT, "its process cannot be started: " + error_text(errno));
  limit_ = around_.config.limits.control_timeout;
  const auto& config = plugin_.coming ? *plugin_.coming : around_.config;
  IsolatedRequest request{plugin_, {settings.data, settings.size}, SY_LOG_TRACE, config};
  while (request.log_level < SY_LOG_ERROR && !services_->shared.log.enabled(request.log_level))
    ++request.log_level;
  request.config.host.loops = static_cast<std::uint32_t>(around_.loops.size());
  request_ = to_text(request);
  const auto accuse = [this](Lane::Fault fault) {
    if (fault == Lane::Fault::Stuck) {
      process_.accuse("a loop that took no connection for limits.control_timeout");
    } else {
      process_.accuse();
    }
    ::eventfd_write(wake_.get(), 1);
  };
  const auto patience = config.limits.restart_wait;
  for (auto* owner : around_.loops)
    lanes_.push_back(
        std::make_shared<Lane>(*owner, *services_, patience, limit_, accuse, around_.give_anew));
  {
    const SignalsBlocked blocked;
    try {
      thread_ = std::thread{[this] {
        pthread_setname_np(pthread_self(), "isolated");
        run();
      }};
    } catch (const std::system_error& none) {
      return fail(error, SY_LIMIT, std::string{"no thread for its process: "} + none.what());
    }
  }
  const auto status = ask({Function::Init}, error);
  if (status != SY_OK) end_thread();
  return status;
}

sy_status StandIn::serve(std::uint32_t protocol, sy_connection* connection) {
  const auto* loop = Loop::current();
  BOOST_ASSERT(loop != nullptr);
  return lanes_[loop->index()]->take(protocol, *static_cast<Connection*>(connection));
}

sy_status StandIn::drain(std::uint64_t deadline, sy_drain_done done, void* context) {
  {
    const std::lock_guard lock{mutex_};
    drain_done_ = done;
    drain_context_ = context;
  }
  const auto status = ask({Function::Drain, deadline}, nullptr);
  const std::lock_guard lock{mutex_};
  return drain_done_ == nullptr ? SY_OK : status; // a process that has ended has drained
}

/// Has the thread carry `call` out, and waits for that.
sy_status StandIn::ask(Call call, sy_error* error) {
  Wish wish{call, Clock::now() + limit_};
  std::unique_lock lock{mutex_};
  wish_ = &wish;
  ::eventfd_write(wake_.get(), 1);
  // A restart may be under way; what has begun is ended by the thread in time.
  changed_.wait_until(lock, wish.until, [&] { return wish.begun; });
  if (!wish.begun) {
    wish_ = nullptr;
    return fail(error, SY_TIMED_OUT, "its process is being started again");
  }
  changed_.wait(lock, [&] { return wish.answer.has_value(); });
  return wish.answer->status == SY_OK ? SY_OK : fail(error, wish.answer->status, wish.answer->text);
}

OrRefusal<void> StandIn::last_health() const {
  const auto failed = [this](const std::string& why) {
    return refuse(RefusalCode::CallFailed, plugin_.name, {"health()", why});
  };
  const std::lock_guard lock{mutex_};
  if (!standing_.serves) return failed(no_process());
  if (health_due_ && *health_due_ <= Clock::now())
    return failed("its process has not answered within " + duration_text(limit_));
  if (health_.status != SY_OK) return failed(health_.text);
  return {};
}

/// Ends the thread, and with it a process that is left.
void StandIn::end_thread() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock{mutex_};
    leave_ = true;
  }
  ::eventfd_write(wake_.get(), 1);
  thread_.join();
}

void StandIn::run() {
  while (!over_) {
    std::optional<Clock::time_point> end_at;
    {
      const std::lock_guard lock{mutex_};
      if (leave_) break;
      end_at = end_at_;
    }
    if (auto* wish = next_wish()) {
      fulfil(*wish);
    } else if (end_at) {
      wind_up(*end_at);
    } else if (restart_at_ && *restart_at_ <= Clock::now()) {
      restart();
    } else if (health_wanted_.exchange(false)) {
      pass_health_on();
    } else {
      wait(restart_at_);
    }
  }
  if (process_.running()) process_.end();
}

StandIn::Wish* StandIn::next_wish() {
  const std::lock_guard lock{mutex_};
  auto* wish = std::exchange(wish_, nullptr);
  if (wish == nullptr) return nullptr;
  wish->begun = true;
  changed_.notify_all();
  return wish;
}

void StandIn::fulfil(Wish& wish) {
  auto answer = carry_out(wish.call, wish.until);
  const std::lock_guard lock{mutex_};
  wish.answer = std::move(answer);
  changed_.notify_all();
}

Answer StandIn::carry_out(const Call& call, Clock::time_point until) {
  switch (call.function) {
  case Function::Init: {
    auto answer = begin(until);
    over_ = answer.status != SY_OK;
    return answer;
  }
  case Function::Stop: stop(until); return {};
  case Function::AbortAll: on_each_lane([](Lane& lane) { lane.give_up_waiting(); }); break;
  case Function::Drain:
    active_ = false;
    restart_at_.reset();
    if (!process_.running()) {
      on_each_lane([](Lane& lane) { lane.give_up_waiting(); });
      drained();
      return {};
    }
    return begin_drain(call, until);
  default: break;
  }
  if (!process_.running()) {
    if (call.function == Function::AbortAll) return {};
    const std::lock_guard lock{mutex_};
    return {SY_CLOSED, no_process()};
  }
  // A rehearsal may forgive a "no" of health(): its later steps find a loop that hangs.
  if (call.function == Function::Health && !plugin_.trial) {
    auto turned = exchange({Function::Turn}, until);
    loop_stuck_ = turned.status == SY_TIMED_OUT && process_.running();
    if (turned.status != SY_OK) return turned;
  }
  auto answer = exchange(call, until);
  if (call.function == Function::Activate && answer.status == SY_OK) serve_now();
  if (call.function == Function::AbortAll) on_each_lane([](Lane& lane) { lane.cut_carried(); });
  return answer;
}

/// A process whose plugin has been initialised; or why there is none.
Answer StandIn::begin(Clock::time_point until) {
  auto none = process_.start(request_, lanes_.size(), until);
  if (none) {
    if (process_.running()) bury(*none);
    return {SY_LIMIT, *std::move(none)};
  }
  {
    const std::lock_guard lock{mutex_};
    standing_.process = process_.id();
  }
  return exchange({Function::Init}, until);
}

/// The clear bytes of a connection under TLS are copied once the process has said that it has it.
/// Before that it would look idle to the plugin, and be closed with its request unread.
Answer StandIn::begin_drain(const Call& call, Clock::time_point until) {
  drains_ = true;
  // Clients that it has not taken wait for this, and for a stuck loop they have waited already.
  const auto taken_by = loop_stuck_ ? std::min(until, Clock::now() + limit_ / 10) : until;
  auto taken =
      exchange({Function::TakeLast}, taken_by, "it, or a loop of it, stood still before drain()");
  on_each_lane([](Lane& lane) { lane.give_up_untaken(); });
  if (taken.status != SY_OK) return taken;
  wait_for_lanes(Clock::now() + (until - Clock::now()) / 2); // one of them may be stuck
  return exchange(call, until);
}

/// Has a call made by the process. One that does not answer is ended, for the reason `if_late`
/// where the function is not to blame.
Answer StandIn::exchange(const Call& call, Clock::time_point until, const char* if_late) {
  auto answer = process_.exchange(call, until);
  if (answer) return *std::move(answer);
  const auto function = std::string{to_string(call.function)};
  if (Clock::now() >= until && !answer.error().empty()) {
    if (if_late != nullptr) return {SY_TIMED_OUT, bury(if_late)};
    return {SY_TIMED_OUT, bury(function + " did not return within " + duration_text(limit_))};
  }
  return {SY_CLOSED, "its process ended in " + function + " by " + bury(answer.error())};
}

/// One step of a generation that was given up.
void StandIn::wind_up(Clock::time_point end_at) {
  const auto now = Clock::now();
  if (active_) {
    const auto deadline = static_cast<std::uint64_t>(end_at.time_since_epoch().count());
    static_cast<void>(carry_out({Function::Drain, deadline}, now + limit_));
  } else if (process_.running() && now < end_at) {
    wait(end_at);
  } else {
    static_cast<void>(carry_out({Function::AbortAll}, now + limit_));
    stop(Clock::now() + limit_);
  }
}

void StandIn::wait(std::optional<Clock::time_point> until) {
  const auto well = process_.wait(wake_.get(), until);
  eventfd_t ignored = 0;
  ::eventfd_read(wake_.get(), &ignored);
  if (!well) bury();
}

void StandIn::pass_health_on() {
  if (!active_ || !process_.running() || !process_.ask_for_health()) return;
  const std::lock_guard lock{mutex_};
  health_due_ = Clock::now() + limit_;
}

void StandIn::note_health(const Answer& answer) {
  if (answer.status == SY_OK) loop_stuck_ = false;
  const std::lock_guard lock{mutex_};
  health_ = answer;
  health_due_.reset();
}

void StandIn::restart() {
  restart_at_.reset();
  auto until = Clock::now() + limit_;
  auto answer = begin(until);
  for (const auto function : {Function::Start, Function::Activate}) {
    // Each call has the limit, as at first; but who waits for this thread has only one.
    const char* if_late = nullptr;
    if (const std::lock_guard lock{mutex_}; wish_ == nullptr && !leave_) {
      until = Clock::now() + limit_;
    } else {
      if_late = "its restart was cut short, for a drain or another call waited";
    }
    if (answer.status == SY_OK) answer = exchange({function}, until, if_late);
  }
  if (answer.status != SY_OK) {
    if (process_.running()) bury(answer.text);
    if (restart_at_) return;
    restart_at_ = Clock::now() + backoff_.after({}); // there was no process
    log(SY_LOG_ERROR, "process not started again reason=\"" + answer.text + '"');
    const std::lock_guard lock{mutex_};
    standing_.last_end = answer.text;
    return;
  }
  std::uint64_t restarts = 0;
  {
    const std::lock_guard lock{mutex_};
    restarts = ++standing_.restarts;
  }
  log(SY_LOG_INFO,
      "process started again pid=" + std::to_string(process_.id()) +
          " restarts=" + std::to_string(restarts));
  serve_now();
}

/// From now on connections go to the process.
void StandIn::serve_now() {
  active_ = !plugin_.trial;
  {
    const std::lock_guard lock{mutex_};
    standing_.serves = true;
  }
  auto channels = process_.take_lanes();
  for (std::size_t at = 0; at < channels.size(); ++at) {
    on_lane(at, [channel = std::move(channels[at])](Lane& lane) mutable {
      lane.open(std::move(channel));
    });
  }
}

/// Of what the plugin has written last, the part under TLS may still be on its way to the wire.
void StandIn::plugin_drained() {
  if (!std::exchange(drains_, false)) return;
  const auto left = std::make_shared<std::atomic<std::size_t>>(lanes_.size());
  for (std::size_t at = 0; at < lanes_.size(); ++at) {
    on_lane(at, [this, left](Lane& lane) {
      lane.when_carried([this, left] {
        if (--*left == 0) drained();
      });
    });
  }
}

void StandIn::drained() {
  sy_drain_done done = nullptr;
  void* context = nullptr;
  {
    const std::lock_guard lock{mutex_};
    done = std::exchange(drain_done_, nullptr);
    context = drain_context_;
  }
  if (done != nullptr) done(context);
}

/// Lets the plugin stop, and the process end; one that does not is killed. What is left of its
/// connections ends with it.
void StandIn::stop(Clock::time_point until) {
  active_ = false;
  over_ = true;
  if (process_.running()) {
    const auto stopped = exchange({Function::Stop}, until);
    if (stopped.status != SY_OK && process_.running()) // else its end has been told of
      log(SY_LOG_ERROR, "stop() has said no: " + stopped.text);
    // Its limit is ours: whichever of the two has found it stuck, a rehearsal is to know.
    if (plugin_.trial && stopped.status == SY_TIMED_OUT && process_.running()) bury(stopped.text);
  }
  if (process_.running()) {
    process_.see_out(until);
    shown_.begin_anew(); // one that is given up keeps its services, and its gauges with them
    const std::lock_guard lock{mutex_};
    standing_.process = 0;
    standing_.serves = false;
  }
  on_each_lane([](Lane& lane) { lane.close(); });
  wait_for_lanes(until);
  drained();
}

/// Ends the process, or what is left of it, and what it had. How it ended: by itself, or `why` it
/// was made to.
std::string StandIn::bury(std::string why) {
  const auto process = process_.id();
  const auto life = process_.age();
  why = clean(process_.end(std::move(why)));
  {
    const std::lock_guard lock{mutex_};
    standing_.process = 0;
    standing_.serves = false;
    standing_.last_end = why;
  }
  log(SY_LOG_ERROR,
      "process ended pid=" + std::to_string(process) + " connections=" +
          std::to_string(services_->connections.load()) + " reason=\"" + why + '"');
  on_each_lane([](Lane& lane) { lane.cut(); });
  shown_.begin_anew();
  note_health({});
  if (active_) restart_at_ = Clock::now() + backoff_.after(life);
  drained(); // of one that drains nothing is waited for
  return why;
}

void StandIn::log(sy_log_level level, const std::string& line) const {
  const auto& log = services_->shared.log;
  if (log.enabled(level)) log.write(services_->plugin, level, clean(line).substr(0, kLogLineMax));
}

/// What the process prints is the plugin's, but the lines of ../crash: they may follow
/// more than the log takes of a plugin, as a backtrace.
void StandIn::pass_on(const LogLine& line) const {
  for (const auto* report : {"switchyard: crashed ", "switchyard: closed what was not open "}) {
    if (line.text.starts_with(report)) return log(SY_LOG_ERROR, line.text);
  }
  if (line.author == Author::Host) return log(line.level, line.text);
  const auto& host = services_->host;
  host.log(&host, line.level, {line.text.data(), line.text.size()});
}

} // namespace

Isolate make_isolate(IsolationSurroundings around) {
  return [around = std::move(around)](StagedPlugin plugin) -> std::unique_ptr<IsolatedCode> {
    return std::make_unique<StandIn>(around, std::move(plugin));
  };
}

} // namespace switchyard::host
