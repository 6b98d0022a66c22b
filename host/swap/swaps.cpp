#include <host/plugin/plugin_set.hpp>
#include <host/plugin/source.hpp>
#include <host/plugin/verify.hpp>
#include <host/services/services.hpp>
#include <host/swap/admission.hpp>
#include <host/swap/behind_others.hpp>
#include <host/swap/canary.hpp>
#include <host/swap/candidate.hpp>
#include <host/swap/course.hpp>
#include <host/swap/departure.hpp>
#include <host/swap/flip.hpp>
#include <host/swap/hand_over.hpp>
#include <host/swap/judgement.hpp>
#include <host/swap/losses.hpp>
#include <host/swap/swap_plan.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>
#include <host/swap/trial.hpp>
#include <host/swap/users.hpp>

#include <boost/asio/steady_timer.hpp>
#include <boost/assert.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

namespace switchyard::host {

namespace json = boost::json;
namespace net = boost::asio;
using Clock = std::chrono::steady_clock;
using enum RefusalCode;

namespace {

/// Into how many parts a canary's time is cut; after each the reply says how it goes.
constexpr int kCanaryReports = 10;

using WhenRefused = std::function<void(const Refusal& why)>;

/// A canary is looked at this often at least, so that no report is late by more.
constexpr std::chrono::milliseconds kCanaryLookMax{60'000};

json::object no_such(const std::string& name) {
  return failure("no plugin is named '" + name + "' in the configuration");
}

std::string said(const Instance& generation) {
  return "generation " + std::to_string(generation.generation());
}

/// How its process has last ended; empty: none has, or it is not isolated.
std::string last_end(const Instance& generation) {
  const auto process = generation.isolated();
  return process ? process->last_end : std::string{};
}

bool lacks_process(const Instance& generation) {
  const auto process = generation.isolated();
  return process && !process->serves;
}

/// What a generation that leaves still has.
std::string waited_for(const Instance& generation) {
  auto text = std::to_string(generation.services().connections) + " connections";
  if (const auto calls = generation.calls(); calls != 0)
    text += " and " + std::to_string(calls) + " calls through other plugins";
  return text;
}

void warn(json::object& answer, std::string_view sentence) {
  answer.emplace("warnings", json::array{}).first->value().as_array().emplace_back(sentence);
}

template <class Unit>
std::int64_t since(Clock::time_point begin) {
  return std::chrono::duration_cast<Unit>(Clock::now() - begin).count();
}

} // namespace

struct Swaps::State {
  SwapSurroundings around;
  std::map<const Generations*, std::shared_ptr<Swap>> current{};
  std::map<const Generations*, json::object> outcomes{};
  bool held = false;                                                  ///< by a reload
  std::shared_ptr<const int> wanted = std::make_shared<const int>(0); ///< null: the server ends

  [[nodiscard]] SwapStanding standing(const Generations& plugin) const;
  [[nodiscard]] std::optional<Refusal>
  not_now(const Generations& plugin, const SwapConfig& limits) const;
  [[nodiscard]] std::vector<SwapStanding> related(const Generations& plugin) const;
  [[nodiscard]] std::optional<Refusal> no_restart_now(const Generations& provider) const;
  [[nodiscard]] std::optional<Refusal> no_swap_now(const Generations& plugin) const;
  [[nodiscard]] std::optional<Refusal> not_this_one_now(const Generations& plugin) const;
  std::shared_ptr<Swap> begin(
      Generations& plugin,
      PluginOrigin origin,
      std::optional<CanaryTerms> canary,
      std::vector<WhenRefused> failed);
  void
  restart_users(const Generations& provider, const Instance* before, const WhenRefused& failed);
  void depart(Generations& plugin, Instance& generation);
  void note_forced(const Generations& plugin, const Instance& generation);
  [[nodiscard]] json::object with_warning(json::object answer) const;
};

/// One of them, from its begin to its end.
class Swaps::Swap : public std::enable_shared_from_this<Swap> {
public:
  /// Of a user that is restarted, each of `failed` is told when it is refused, before the flip or
  /// after.
  Swap(
      State& swaps,
      Generations& plugin,
      PluginOrigin origin,
      std::optional<CanaryTerms> canary,
      std::vector<WhenRefused> failed)
      : swaps_{swaps}, plugin_{plugin}, origin_{std::move(origin)}, failed_{std::move(failed)} {
    if (canary) canary_.emplace(plugin, *canary);
  }

  [[nodiscard]] SwapPhase phase() const noexcept { return phase_; }

  /// Of the new generation, once it is verified.
  [[nodiscard]] std::uint32_t generation() const noexcept { return generation_; }

  [[nodiscard]] bool in_canary() const noexcept { return canary_ && phase_ == SwapPhase::Canary; }

  [[nodiscard]] const ControlReply& reply() const noexcept { return reply_; }

  /// Who is told when it is refused: one for each provider that wants the plugin restarted.
  [[nodiscard]] std::vector<WhenRefused>& failed() noexcept { return failed_; }

  /// The operator goes back with it, for good: it has no window. Before its first step.
  void be_rollback() noexcept { rollback_ = true; }

  void begin() {
    behind_others(*swaps_.around.context, [self = shared_from_this()] { self->step(); });
  }

  /// `why` of a refusal, or of the wish to take it back.
  void happen(SwapEvent event, const Refusal& why = {});

  /// Before its window is cut short: takes it back for what has happened since the last look.
  void look_once_more();

private:
  void step();
  OrRefusal<void> perform();
  OrRefusal<void> flip();
  void look(bool last);
  OrRefusal<void> judge(bool last);
  [[nodiscard]] json::object line_of(std::string_view phase) const;
  void passed_one(SwapPhase phase);
  void open_canary();
  void report_canary();
  void open_window();
  void watch(Clock::time_point over, Clock::duration interval);
  void fail(SwapEvent event, const Refusal& why);
  void flip_back();
  bool keeps(Instance& unwanted, bool followed);
  [[nodiscard]] std::string left_for_the_next_start(const Refusal& why) const;
  void end(const Refusal& why);

  State& swaps_;
  Generations& plugin_;
  const PluginOrigin origin_;
  std::vector<WhenRefused> failed_;
  const bool restarts_ = !failed_.empty();
  const ControlReply reply_;
  SwapPhase phase_ = SwapPhase::Verify;
  std::uint32_t generation_ = 0;
  std::string version_;
  Clock::time_point begun_ = Clock::now(); ///< the phase
  HandOver hand_over_{plugin_};
  bool tried_ = false; ///< its code has been run
  bool exclusive_ = false;
  bool rollback_ = false;
  std::chrono::microseconds pause_{0}; ///< in which nobody served
  std::optional<Canary> canary_;
  Clock::duration::rep reported_ = 0; ///< parts of its time
  Clock::time_point watched_;         ///< when the canary began, or the flip
  Account as_canary_;                 ///< what the window does not judge again
  Flipped flipped_;
  bool judged_ = false;               ///< by its clients: as a canary, or in its window
  bool has_window_ = false;           ///< else it is recorded as committed from the flip on
  bool hung_ = false;                 ///< the new one does not return from health()
  std::optional<std::string> losses_; ///< that the flip has brought
  std::string verdict_;               ///< against the new one, that could not be carried out
  net::steady_timer timer_{*swaps_.around.context};
};

void Swaps::Swap::step() {
  if (ended(phase_)) return; // the server has begun to stop
  begun_ = Clock::now();
  if (in_canary()) return open_canary();
  const auto done = perform();
  if (done) {
    happen(SwapEvent::Done);
  } else {
    happen(SwapEvent::Refused, done.error());
  }
}

OrRefusal<void> Swaps::Swap::perform() {
  auto* candidate = plugin_.candidate();
  switch (phase_) {
  case SwapPhase::Verify: {
    auto& made = plugin_.prepare(origin_);
    const auto verified = made.verify();
    generation_ = made.generation();
    if (verified) version_ = made.manifest()->version;
    return verified;
  }
  case SwapPhase::Plan: {
    if (auto refusal = restarts_ ? std::nullopt : swaps_.not_this_one_now(plugin_)) return *refusal;
    exclusive_ = HandOver::needed(plugin_);
    return may_follow(swaps_.around, plugin_, canary_.has_value());
  }
  case SwapPhase::Probe:
    tried_ = true;
    return try_out(swaps_.around, swaps_.around.config.swap, *candidate, false);
  case SwapPhase::Start:
    if (!rollback_) {
      auto noted =
          swaps_.around.records.on_trial(plugin_, plugin_.config(), swaps_.around.config.host);
      if (!noted) return noted;
    }
    return candidate->stand_by();
  case SwapPhase::Activate: return begin_work(plugin_, exclusive_ ? &hand_over_ : nullptr);
  case SwapPhase::Health: return prove_well(*candidate);
  case SwapPhase::Answer:
    return prove_answers(
        swaps_.around,
        swaps_.around.config.swap,
        candidate->served(),
        generation_,
        hand_over_.pause());
  case SwapPhase::Canary: return {}; // none was asked for
  case SwapPhase::Flip: return flip();
  default: BOOST_ASSERT(false); return {};
  }
}

OrRefusal<void> Swaps::Swap::flip() {
  if (auto late = hand_over_.in_time(swaps_.around.config.swap.pause); !late) return late;
  // Other plugins may have been swapped since the plan, and have taken a tag or lost an interface.
  if (auto fits = swaps_.around.plugins.fits(plugin_); !fits) return fits;
  if (auto noted = swaps_.around.records.before_flip(plugin_); !noted) return noted;
  losses_ = foresee_losses(plugin_, swaps_.around.plugins);
  watched_ = Clock::now();
  as_canary_ = account_of(*plugin_.candidate());
  // Those that are still open can fail in the window, and count there.
  const auto& services = plugin_.candidate()->services();
  const std::uint64_t all = services.connections;
  const auto open = all - std::min<std::uint64_t>(all, services.own_connections);
  as_canary_.taken -= std::min(as_canary_.taken, open);
  const auto done = host::flip(swaps_.around, plugin_);
  pause_ = std::chrono::duration_cast<std::chrono::microseconds>(hand_over_.pause());
  if (!done) return done.error();
  flipped_ = *done;
  return {};
}

void Swaps::Swap::happen(SwapEvent event, const Refusal& why) {
  const auto next = after(phase_, event);
  if (!next) return;
  const auto before = std::exchange(phase_, *next);
  if (event == SwapEvent::Done && before <= SwapPhase::Flip) passed_one(before);
  timer_.cancel();
  switch (phase_) {
  case SwapPhase::Window: return open_window();
  case SwapPhase::Committed:
    if (has_window_) commit(swaps_.around, plugin_, plugin_.warm());
    if (plugin_.warm() != nullptr && event != SwapEvent::Ending)
      swaps_.depart(plugin_, plugin_.retire());
    return end(why);
  case SwapPhase::RolledBack: flip_back(); return end(why);
  case SwapPhase::Failed: return fail(event, why);
  // While nobody serves, nothing else of the main thread comes in between.
  default: return exclusive_ && phase_ > SwapPhase::Activate ? step() : begin();
  }
}

void Swaps::Swap::look_once_more() {
  if (phase_ == SwapPhase::Window) look(false);
}

json::object Swaps::Swap::line_of(std::string_view phase) const {
  return {
      {"phase", phase},
      {"plugin", plugin_.name()},
      {"generation", generation_},
      {"version", version_},
      {"took_us", since<std::chrono::microseconds>(begun_)}};
}

void Swaps::Swap::passed_one(SwapPhase phase) {
  if (phase == SwapPhase::Answer && trials_of(*plugin_.candidate()).empty()) return;
  if (phase == SwapPhase::Canary && !canary_) return;
  auto line = line_of(passed(phase));
  if (phase == SwapPhase::Plan && exclusive_) line["one_way"] = HandOver::one_way(plugin_);
  if (phase == SwapPhase::Canary) canary_->describe(line);
  reply_.say(std::move(line));
}

void Swaps::Swap::open_canary() {
  const auto [share, time] = canary_->terms();
  judged_ = true;
  canary_->begin(swaps_.around);
  watched_ = Clock::now();
  auto line = line_of("canary begun");
  line["share"] = share;
  line["time_ms"] = time.count();
  reply_.say(std::move(line));
  watch(watched_ + time, std::min(kCanaryLookMax, swaps_.around.config.swap.health_interval));
}

void Swaps::Swap::report_canary() {
  const auto time = canary_->terms().time;
  const auto gone = std::min<Clock::duration>(Clock::now() - watched_, time);
  const auto parts = gone * kCanaryReports / time;
  if (std::exchange(reported_, parts) == parts) return;
  auto line = line_of("canary");
  canary_->describe(line);
  line["left_ms"] = std::chrono::ceil<std::chrono::milliseconds>(time - gone).count();
  reply_.say(std::move(line));
}

void Swaps::Swap::open_window() {
  const auto watched = plugin_.warm() != nullptr && !exclusive_ && !rollback_;
  const auto window = watched ? swaps_.around.config.swap.window : std::chrono::milliseconds{0};
  const auto known = swaps_.around.records.held_against(plugin_.name(), plugin_.serving().sha256());
  // The disk knows it before the operator does.
  has_window_ = window.count() != 0;
  if (has_window_) {
    judged_ = true;
  } else {
    commit(swaps_.around, plugin_, plugin_.warm(), rollback_);
  }
  json::object answer{
      {"plugin", plugin_.name()},
      {"generation", generation_},
      {"version", version_},
      {"flip_us", flipped_.took.count()},
      {"flip_real_time", flipped_.real_time},
      {"pause_us", pause_.count()},
      {"window_ms", window.count()}};
  if (const auto* before = plugin_.warm(); before != nullptr) {
    answer["before"] = {
        {"generation", before->generation()}, {"version", before->manifest()->version}};
  }
  if (losses_) {
    warn(answer, *losses_);
    swaps_.around.services.log.write(plugin_.name(), SY_LOG_WARN, *losses_);
  }
  if (known) warn(answer, *known);
  reply_.end(swaps_.with_warning(std::move(answer)));
  swaps_.restart_users(plugin_, plugin_.warm(), [self = weak_from_this()](const Refusal& why) {
    if (const auto open = self.lock()) open->happen(SwapEvent::Refused, why);
  });
  if (phase_ != SwapPhase::Window) return;
  if (!has_window_) return happen(SwapEvent::Done);
  watch(watched_ + window, swaps_.around.config.swap.health_interval);
}

/// Judges the new one each `interval` until the phase is `over`.
void Swaps::Swap::watch(Clock::time_point over, Clock::duration interval) {
  timer_.expires_at(std::min(over, Clock::now() + interval));
  timer_.async_wait([self = shared_from_this(), phase = phase_, over, interval](
                        boost::system::error_code cancelled) {
    if (cancelled || self->phase_ != phase) return;
    const auto last = Clock::now() >= over;
    self->look(last);
    if (self->phase_ != phase) return;
    if (last) return self->happen(SwapEvent::Done);
    if (self->in_canary()) self->report_canary();
    self->watch(over, interval);
  });
}

/// Takes the new one back if it is not well; but any that serves is better than one that cannot.
void Swaps::Swap::look(bool last) {
  const auto well = judge(last);
  if (well) return;
  if (in_canary() || hung_ || !lacks_process(*plugin_.warm()))
    return happen(SwapEvent::Refused, well.error());
  auto verdict = well.error().text + "; it is not taken back, for " + said(*plugin_.warm()) +
                 " has no process";
  if (verdict_.empty()) swaps_.around.services.log.write(plugin_.name(), SY_LOG_ERROR, verdict);
  verdict_ = std::move(verdict);
}

/// Whether the new one is well, by what it says and by what becomes of its loops, connections and
/// calls.
OrRefusal<void> Swaps::Swap::judge(bool last) {
  auto& fresh = in_canary() ? *plugin_.candidate() : plugin_.serving();
  const auto number = std::to_string(generation_);
  const auto* event = in_canary() ? "the start of its canary" : "the flip";
  const auto well = fresh.health(); // its process may have ended, and be found so only now
  const auto time = std::to_string(since<std::chrono::milliseconds>(watched_)) + " ms";
  if (const auto end = last_end(fresh); !end.empty())
    return refuse(ProcessEnded, plugin_.name(), {number, time, event, end});
  if (!well) {
    hung_ = well.error().code == CallHung;
    return refuse(NotWell, plugin_.name(), {number, time, event, well.error().text});
  }
  if (const auto stuck = swaps_.around.blocked_by(fresh))
    return refuse(NotWell, plugin_.name(), {number, time, event, *stuck});
  const auto limit = swaps_.around.config.swap.errors;
  const auto too_many = [&](const Account& account, const char* what) {
    return refuse(
        TooManyErrors,
        plugin_.name(),
        {number,
         std::to_string(account.failed),
         std::to_string(account.taken) + ' ' + what,
         time,
         event,
         std::to_string(limit)});
  };
  const auto connections = account_of(fresh).since(as_canary_);
  const auto before = in_canary() ? canary_->control() : account_of(*plugin_.warm());
  // To refuse a canary costs nothing: at its end it is judged by however few it has had.
  if (fails_too_often(connections, before, limit, in_canary() && last ? 1 : kJudgedFrom))
    return too_many(connections, "connections");
  if (in_canary()) return {}; // its registrations are kept aside
  const auto calls = fresh.services().calls();
  if (fails_too_often(calls, plugin_.warm()->services().calls(), limit))
    return too_many(calls, "calls");
  return {};
}

/// A candidate that has had clients drains; any other is ended at once.
void Swaps::Swap::fail(SwapEvent event, const Refusal& why) {
  if (auto* canary = plugin_.candidate(); canary != nullptr && canary->share() != 0) {
    plugin_.dismiss();
    const auto followed = !reroute(swaps_.around);
    if (!keeps(*canary, followed) && event != SwapEvent::Ending) swaps_.depart(plugin_, *canary);
  }
  const auto said = withdraw(swaps_.around, plugin_, hand_over_, why);
  if (judged_) {
    revert(swaps_.around, plugin_);
  } else {
    swaps_.around.records.withdrawn(plugin_.name());
  }
  end(said);
}

void Swaps::Swap::flip_back() {
  auto& unwanted = plugin_.serving();
  const auto followed = host::flip_back(swaps_.around, plugin_);
  if (!keeps(unwanted, followed)) swaps_.depart(plugin_, unwanted);
  swaps_.restart_users(
      plugin_, &unwanted, [](const Refusal&) {}); // `plugin why` of the user says it
}

/// Leaves the code of `unwanted` in memory if it cannot be seen out. True when it has.
bool Swaps::Swap::keeps(Instance& unwanted, bool followed) {
  if (!hung_ && followed) return false;
  unwanted.give_up(hung_ ? "health() hangs" : "a loop that is stuck may still lead to it");
  return true;
}

/// A clause where the file that has failed in a trial is the configured one, as after an upgrade.
std::string Swaps::Swap::left_for_the_next_start(const Refusal& why) const {
  if (!tried_ || judged_ || why.code == ServerEnds || origin_.on_command || origin_.copy ||
      !plugin_.config().swapped.empty())
    return {};
  const auto& serving = plugin_.serving();
  const auto found = sha256_of(source_of(swaps_.around.config.host, origin_.config));
  if (serving.state() != PluginState::Serving || !found || found == serving.sha256()) return {};
  return std::string{kNextStartTakesIt};
}

void Swaps::Swap::end(const Refusal& why) {
  if (phase_ == SwapPhase::Failed) reply_.end(failure(why.text + left_for_the_next_start(why)));
  const auto& log = swaps_.around.services.log;
  const auto bad = phase_ != SwapPhase::Committed;
  log.write(
      plugin_.name(),
      bad ? SY_LOG_WARN : SY_LOG_INFO,
      "swap " + std::string{passed(phase_)} + " generation=" + std::to_string(generation_) +
          (bad ? " why=\"" + why.text + '"' : std::string{}));
  swaps_.outcomes[&plugin_] = {
      {"result", passed(phase_)},
      {"generation", generation_},
      {"version", version_},
      {"why", bad || verdict_.empty() ? why.text : verdict_}};
  if (bad && judged_) swaps_.around.records.exchange_undone(plugin_.name(), version_);
  for (const auto& leaving : plugin_.leaving()) { // one that was given up does not depart
    if (leaving->generation() == generation_) swaps_.note_forced(plugin_, *leaving);
  }
  const auto kept = shared_from_this();
  swaps_.current.erase(&plugin_);
  if (!bad || why.code == TakenBack || why.code == RestartedAnew || why.code == ServerEnds) return;
  for (const auto& tell : std::exchange(failed_, {}))
    tell(why);
}

SwapStanding Swaps::State::standing(const Generations& plugin) const {
  SwapStanding standing{
      .name = plugin.name(),
      .phase = std::nullopt,
      .live = plugin.live(),
      .retained = plugin.retained(),
      .leaving = {},
      .registered_for_good = {},
      .pinned = {}};
  if (const auto found = current.find(&plugin); found != current.end())
    standing.phase = found->second->phase();
  for (const auto& generation : plugin.leaving()) {
    const auto state = generation->state();
    if (state != PluginState::Draining && state != PluginState::Quiesced) continue;
    standing.leaving.push_back(said(*generation) + ": " + waited_for(*generation));
  }
  if (plugin.serving().state() == PluginState::Serving) {
    standing.registered_for_good =
        around.services.journal.not_exchangeable(&plugin.serving().services());
    for (const auto& user : users_of(plugin, around.plugins, OnSwap::Pin))
      standing.pinned = {user.interface, user.plugin->name()};
  }
  return standing;
}

std::optional<Refusal>
Swaps::State::not_now(const Generations& plugin, const SwapConfig& limits) const {
  if (!wanted) return refuse(ServerEnds, plugin.name(), {});
  return host::not_now(standing(plugin), related(plugin), limits);
}

std::vector<SwapStanding> Swaps::State::related(const Generations& plugin) const {
  std::vector<SwapStanding> all;
  for (const auto* other : around.plugins.related(plugin))
    all.push_back(standing(*other));
  return all;
}

/// What keeps a user from being swapped that would be restarted, at first or second hand.
std::optional<Refusal> Swaps::State::no_restart_now(const Generations& provider) const {
  std::vector<const Instance*> serving;
  for (const auto& plugin : around.plugins.plugins()) {
    if (plugin->in_use()) serving.push_back(&plugin->serving());
  }
  for (const auto* user : restarted_with(provider, serving)) {
    const auto& plugin = *around.plugins.find(user->name());
    if (const auto refusal = host::not_now(standing(plugin), {}, around.config.swap))
      return refuse(NotRestartable, provider.name(), {refusal->text});
  }
  return std::nullopt;
}

/// Unlike a reload, a swap is undone when a loop does not follow, and its code could never leave.
std::optional<Refusal> Swaps::State::no_swap_now(const Generations& plugin) const {
  if (auto refusal = not_now(plugin, around.config.swap)) return refusal;
  if (auto refusal = no_restart_now(plugin)) return refusal;
  if (const auto stuck = around.stuck_loop()) return refuse(SwapStuckLoop, plugin.name(), {*stuck});
  return std::nullopt;
}

/// For what its candidate uses and provides, which is known once that is verified.
std::optional<Refusal> Swaps::State::not_this_one_now(const Generations& plugin) const {
  if (auto busy = busy_relative(plugin.name(), related(plugin))) return busy;
  return no_restart_now(plugin);
}

/// Begins a swap; an open window of the same plugin ends.
std::shared_ptr<Swaps::Swap> Swaps::State::begin(
    Generations& plugin,
    PluginOrigin origin,
    std::optional<CanaryTerms> canary,
    std::vector<WhenRefused> failed) {
  if (const auto open = current.find(&plugin); open != current.end()) {
    const auto kept = open->second;
    kept->happen(SwapEvent::Superseded);
  }
  auto begun = std::make_shared<Swap>(*this, plugin, std::move(origin), canary, std::move(failed));
  current[&plugin] = begun;
  begun->begin();
  return begun;
}

/// Puts a new generation, of the same file, in the place of each user that wants it so, also if it
/// has used only the generation `before`. `failed` is told of one for which that did not work.
void Swaps::State::restart_users(
    const Generations& provider, const Instance* before, const WhenRefused& failed) {
  std::vector<const Generations*> begun;
  for (const auto& user : users_of(provider, around.plugins, OnSwap::Restart, before)) {
    if (std::ranges::find(begun, user.plugin) != begun.end()) continue;
    begun.push_back(user.plugin);
    std::vector<WhenRefused> told{[failed, &user = *user.plugin, &provider](const Refusal& why) {
      failed(refuse(NotRestarted, provider.name(), {user.name(), why.text}));
    }};
    if (const auto open = current.find(user.plugin); open != current.end()) {
      const auto under_way = open->second;
      under_way->failed().push_back(told.front());
      if (under_way->phase() <= SwapPhase::Start) continue; // it will find the one that serves
      told = std::exchange(under_way->failed(), {});
      const auto number = std::to_string(under_way->generation());
      if (under_way->phase() != SwapPhase::Window)
        under_way->happen(
            SwapEvent::Refused,
            refuse(RestartedAnew, user.plugin->name(), {number, provider.name()}));
    }
    auto& plugin = *around.plugins.find(user.plugin->name());
    begin(plugin, plugin.again(), std::nullopt, std::move(told));
  }
}

void Swaps::State::depart(Generations& plugin, Instance& generation) {
  host::depart(around, plugin, generation, wanted, [this, &plugin, &generation] {
    note_forced(plugin, generation);
  });
}

/// What had to be done for `generation` goes into the outcome of the last swap.
void Swaps::State::note_forced(const Generations& plugin, const Instance& generation) {
  const auto outcome = outcomes.find(&plugin);
  if (outcome == outcomes.end() || generation.forced().empty()) return;
  outcome->second["left"] = said(generation) + ' ' + generation.forced();
}

json::object Swaps::State::with_warning(json::object answer) const {
  if (const auto& unsaved = around.records.unsaved(); !unsaved.empty()) warn(answer, unsaved);
  return answer;
}

Swaps::Swaps(SwapSurroundings surroundings)
    : state_{std::make_unique<State>(State{std::move(surroundings)})} {}

Swaps::~Swaps() = default;

ControlReply Swaps::swap(
    const std::string& name, const std::string& library, std::optional<CanaryTerms> canary) {
  auto& s = *state_;
  auto* plugin = s.around.plugins.find(name);
  if (plugin == nullptr) return no_such(name);
  if (s.held) return failure(refuse(ReloadUnderWay, name, {}).text);
  if (const auto refusal = s.no_swap_now(*plugin)) return failure(refusal->text);
  auto origin = plugin->file(library);
  if (s.current.contains(plugin)) { // a file that cannot serve is not to end its window
    const auto path = source_of(s.around.config.host, origin.config);
    const auto judged = judge_library(
        {name, path, "the command line"}, origin.config, s.around.config.at(origin.config.place));
    if (!judged) return failure(judged.error().text);
    const auto open = s.current.at(plugin);
    open->look_once_more();
  }
  return s.begin(*plugin, std::move(origin), canary, {})->reply();
}

ControlReply Swaps::plan(const std::string& name, const std::string& library, bool canary) {
  auto& s = *state_;
  auto* plugin = s.around.plugins.find(name);
  if (plugin == nullptr) return no_such(name);
  if (!s.wanted) return failure(refuse(ServerEnds, name, {}).text);
  if (s.held) return failure(refuse(ReloadUnderWay, name, {}).text);
  if (plugin->candidate() != nullptr) return failure(refuse(SwapUnderWay, name, {}).text);
  auto plan =
      plan_swap(s.around, *plugin, library, canary, [&] { return s.not_this_one_now(*plugin); });
  if (!plan) return failure(plan.error().text);
  if (const auto refusal = s.no_swap_now(*plugin)) (*plan)["not_now"] = refusal->text;
  if (const auto known =
          s.around.records.held_against(name, plan->at("to").at("sha256").as_string()))
    warn(*plan, *known);
  return *std::move(plan);
}

ControlReply Swaps::take_back(const std::string& name) {
  auto& s = *state_;
  auto* plugin = s.around.plugins.find(name);
  if (plugin == nullptr) return no_such(name);
  const auto open = s.current.find(plugin);
  if (open == s.current.end() ||
      (open->second->phase() != SwapPhase::Window && !open->second->in_canary()))
    return go_back(*plugin);
  if (const auto* warm = plugin->warm(); warm != nullptr && lacks_process(*warm)) {
    const auto number = std::to_string(warm->generation());
    return failure(refuse(NothingSoundBehind, name, {number, last_end(*warm)}).text);
  }
  const auto kept = open->second;
  const auto taken_back = kept->generation();
  kept->happen(SwapEvent::TakenBack, refuse(TakenBack, name, {std::to_string(taken_back)}));
  const auto& serving = plugin->serving();
  return s.with_warning(
      {{"plugin", name},
       {"generation", serving.generation()},
       {"version", serving.manifest()->version},
       {"taken_back", taken_back}});
}

/// To the version that is kept as the one before.
ControlReply Swaps::go_back(const Generations& plugin) {
  auto& s = *state_;
  const auto& name = plugin.name();
  const auto before = s.around.records.before(name);
  if (!before) return failure(before.error().text);
  // Who has seen that one go wrong may not have seen it leave.
  const auto undone = s.around.records.exchange_undone(name, "");
  if (const auto& serving = plugin.serving();
      !undone.empty() && serving.state() == PluginState::Serving)
    return failure(refuse(TakenBackAlready, name, {undone, serving.manifest()->version}).text);
  auto reply = swap(name, *before);
  // To where the operator has once come from is a swap as any other, and is watched.
  if (!reply.ended() && !s.around.records.rolled_back(name)) s.current.at(&plugin)->be_rollback();
  return reply;
}

ControlReply Swaps::call_off(const std::string& name) {
  auto* plugin = state_->around.plugins.find(name);
  if (plugin == nullptr) return no_such(name);
  const auto open = state_->current.find(plugin);
  if (open != state_->current.end() && open->second->in_canary()) return take_back(name);
  return failure(refuse(NothingToCallOff, name, {name}).text);
}

json::object Swaps::last(std::string_view name) const {
  const auto* plugin = state_->around.plugins.find(name);
  if (const auto now = state_->current.find(plugin); now != state_->current.end()) {
    if (now->second->in_canary()) return {{"result", "canary"}};
    return {{"result", now->second->phase() == SwapPhase::Window ? "window" : "under way"}};
  }
  const auto ended = state_->outcomes.find(plugin);
  return ended == state_->outcomes.end() ? json::object{} : ended->second;
}

std::optional<Refusal> Swaps::not_now(std::string_view name, const SwapConfig& limits) const {
  const auto* plugin = state_->around.plugins.find(name);
  return plugin == nullptr ? std::nullopt : state_->not_now(*plugin, limits);
}

std::optional<std::string> Swaps::open() const {
  if (state_->current.empty()) return std::nullopt;
  const auto& [plugin, swap] = *state_->current.begin();
  const auto window = swap->phase() == SwapPhase::Window;
  return "plugin " + plugin->name() + ' ' +
         (window ? "is in its rollback window" : "is being swapped");
}

void Swaps::hold(bool held) noexcept {
  state_->held = held;
}

void Swaps::restart_users(const Generations& provider) {
  state_->restart_users(provider, provider.warm(), [this, &provider](const Refusal& why) {
    state_->around.services.log.write(provider.name(), SY_LOG_ERROR, why.text);
  });
}

void Swaps::forget(const Generations& plugin) {
  state_->outcomes.erase(&plugin);
}

void Swaps::end() {
  auto& s = *state_;
  for (const auto& [plugin, swap] : decltype(s.current){s.current})
    swap->look_once_more();
  s.wanted.reset();
  while (!s.current.empty()) {
    const auto& [plugin, swap] = *s.current.begin();
    const auto kept = swap;
    kept->happen(SwapEvent::Ending, refuse(ServerEnds, plugin->name(), {}));
  }
}

} // namespace switchyard::host
