#include <host/plugin/plugin_set.hpp>
#include <host/plugin/source.hpp>
#include <host/services/services.hpp>
#include <host/swap/behind_others.hpp>
#include <host/swap/candidate.hpp>
#include <host/swap/losses.hpp>
#include <host/swap/swap.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/trial.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;

namespace {

using enum RefusalCode;

/// Into how many parts a canary's time is cut; after each the reply says how it goes.
constexpr int kCanaryReports = 10;

/// A canary is looked at this often at least, so that no report is late by more.
constexpr std::chrono::milliseconds kCanaryLookMax{60'000};

bool lacks_process(const Instance& generation) {
  const auto process = generation.isolated();
  return process && !process->serves;
}

} // namespace

Swap::Swap(
    const SwapSurroundings& around,
    OtherSwaps others,
    Generations& plugin,
    PluginOrigin origin,
    std::optional<CanaryTerms> canary,
    std::vector<WhenRefused> failed)
    : around_{around},
      others_{std::move(others)},
      plugin_{plugin},
      origin_{std::move(origin)},
      failed_{std::move(failed)} {
  if (canary) canary_.emplace(plugin, *canary);
}

void Swap::post_step() {
  behind_others(*around_.context, [self = shared_from_this()] { self->step(); });
}

void Swap::step() {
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

OrRefusal<void> Swap::perform() {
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
    if (auto refusal = restarts_ ? std::nullopt : others_.in_the_way()) return *refusal;
    exclusive_ = HandOver::needed(plugin_);
    return may_follow(around_, plugin_, canary_.has_value());
  }
  case SwapPhase::Probe:
    tried_ = true;
    return try_out(around_, around_.config.swap, *candidate, false);
  case SwapPhase::Start:
    if (!rollback_) {
      auto noted = around_.records.on_trial(plugin_, plugin_.config(), around_.config.host);
      if (!noted) return noted;
    }
    return candidate->stand_by();
  case SwapPhase::Activate: return begin_work(plugin_, exclusive_ ? &hand_over_ : nullptr);
  case SwapPhase::Health: return prove_well(*candidate);
  case SwapPhase::Answer:
    return prove_answers(
        around_, around_.config.swap, candidate->served(), generation_, hand_over_.pause());
  case SwapPhase::Canary: return {}; // none was asked for
  case SwapPhase::Flip: return flip();
  default: BOOST_ASSERT(false); return {};
  }
}

OrRefusal<void> Swap::flip() {
  if (auto late = hand_over_.in_time(around_.config.swap.pause); !late) return late;
  if (auto runs = still_runs(*plugin_.candidate()); !runs) return runs;
  // Other plugins may have been swapped since the plan, and have taken a tag or lost an interface.
  if (auto fits = around_.plugins.fits(plugin_); !fits) return fits;
  if (auto noted = around_.records.before_flip(plugin_); !noted) return noted;
  losses_ = foresee_losses(plugin_, around_.plugins);
  probation_.begin_window();
  const auto done = host::flip(around_, plugin_);
  pause_ = std::chrono::duration_cast<std::chrono::microseconds>(hand_over_.pause());
  if (!done) return done.error();
  flipped_ = *done;
  return {};
}

void Swap::happen(SwapEvent event, const Refusal& why) {
  const auto next = after(phase_, event);
  if (!next) return;
  const auto before = std::exchange(phase_, *next);
  if (event == SwapEvent::Done && before <= SwapPhase::Flip) passed_one(before);
  timer_.cancel();
  switch (phase_) {
  case SwapPhase::Window: return open_window();
  case SwapPhase::Committed:
    if (has_window_) commit(around_, plugin_, plugin_.warm());
    if (plugin_.warm() != nullptr && event != SwapEvent::Ending) others_.depart(plugin_.retire());
    return end(why);
  case SwapPhase::RolledBack: flip_back(); return end(why);
  case SwapPhase::Failed: return fail(event, why);
  // While nobody serves, nothing else of the main thread comes in between.
  default: return exclusive_ && phase_ > SwapPhase::Activate ? step() : post_step();
  }
}

void Swap::look_once_more() {
  if (in_window()) look(false);
}

json::object Swap::take_back() {
  const auto& name = plugin_.name();
  if (const auto* warm = plugin_.warm(); warm != nullptr && lacks_process(*warm)) {
    const auto number = std::to_string(warm->generation());
    return failure(refuse(NothingSoundBehind, name, {number, last_end(*warm)}).text);
  }
  const auto* other = in_canary() ? plugin_.candidate() : plugin_.warm();
  const bool same = other != nullptr && other->sha256() == plugin_.serving().sha256();
  happen(SwapEvent::TakenBack, refuse(TakenBack, name, {std::to_string(generation_)}));
  const auto& serving = plugin_.serving();
  json::object answer{
      {"plugin", name},
      {"generation", serving.generation()},
      {"version", serving.manifest()->version},
      {"taken_back", generation_}};
  if (same) warn(answer, "that swap had brought the same bytes, so no other version serves now");
  warn(answer, around_.records.unsaved());
  return answer;
}

json::object Swap::line_of(std::string_view phase) const {
  const auto took = std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - begun_);
  return {
      {"phase", phase},
      {"plugin", plugin_.name()},
      {"generation", generation_},
      {"version", version_},
      {"took_us", took.count()}};
}

void Swap::passed_one(SwapPhase phase) {
  if (phase == SwapPhase::Answer && trials_of(*plugin_.candidate()).empty()) return;
  if (phase == SwapPhase::Canary && !canary_) return;
  auto line = line_of(passed(phase));
  if (phase == SwapPhase::Plan && exclusive_) line["one_way"] = HandOver::one_way(plugin_);
  if (phase == SwapPhase::Canary) canary_->describe(line);
  reply_.say(std::move(line));
}

void Swap::open_canary() {
  const auto [share, time] = canary_->terms();
  judged_ = true;
  canary_->begin(around_);
  probation_.begin_canary();
  auto line = line_of("canary begun");
  line["share"] = share;
  line["time_ms"] = time.count();
  reply_.say(std::move(line));
  watch(probation_.begun() + time, std::min(kCanaryLookMax, around_.config.swap.health_interval));
}

void Swap::report_canary() {
  const auto time = canary_->terms().time;
  const auto gone = std::min<Clock::duration>(Clock::now() - probation_.begun(), time);
  const auto parts = gone * kCanaryReports / time;
  if (std::exchange(reported_, parts) == parts) return;
  auto line = line_of("canary");
  canary_->describe(line);
  line["left_ms"] = std::chrono::ceil<std::chrono::milliseconds>(time - gone).count();
  reply_.say(std::move(line));
}

void Swap::open_window() {
  const auto watched = plugin_.warm() != nullptr && !exclusive_ && !rollback_;
  const auto window = watched ? around_.config.swap.window : std::chrono::milliseconds{0};
  const auto known = around_.records.held_against(plugin_.name(), plugin_.serving().sha256());
  // The disk knows it before the operator does.
  has_window_ = window.count() != 0;
  if (has_window_) {
    judged_ = true;
  } else {
    commit(around_, plugin_, plugin_.warm(), rollback_);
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
    around_.services.log.write(plugin_.name(), SY_LOG_WARN, *losses_);
  }
  if (known) warn(answer, *known);
  warn(answer, around_.records.unsaved());
  reply_.end(std::move(answer));
  others_.restart_users(plugin_.warm(), [self = weak_from_this()](const Refusal& why) {
    if (const auto open = self.lock()) open->happen(SwapEvent::Refused, why);
  });
  if (!in_window()) return;
  if (!has_window_) return happen(SwapEvent::Done);
  watch(probation_.begun() + window, around_.config.swap.health_interval);
}

/// Judges the new one each `interval` until the phase is `over`.
void Swap::watch(Clock::time_point over, Clock::duration interval) {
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
void Swap::look(bool last) {
  const auto well =
      in_canary() ? probation_.judge_canary(*canary_, last) : probation_.judge_window();
  if (well) return;
  if (in_canary() || probation_.hung() || !lacks_process(*plugin_.warm()))
    return happen(SwapEvent::Refused, well.error());
  auto verdict = well.error().text + "; it is not taken back, for generation " +
                 std::to_string(plugin_.warm()->generation()) + " has no process";
  if (verdict_.empty()) around_.services.log.write(plugin_.name(), SY_LOG_ERROR, verdict);
  verdict_ = std::move(verdict);
}

/// A candidate that has had clients drains; any other is ended at once.
void Swap::fail(SwapEvent event, const Refusal& why) {
  if (auto* canary = plugin_.candidate(); canary != nullptr && canary->share() != 0) {
    plugin_.dismiss();
    const auto followed = !reroute(around_);
    if (!keeps(*canary, followed) && event != SwapEvent::Ending) others_.depart(*canary);
  }
  const auto said = withdraw(around_, plugin_, hand_over_, why);
  if (judged_) {
    revert(around_, plugin_);
  } else {
    around_.records.withdrawn(plugin_.name());
  }
  end(said);
}

void Swap::flip_back() {
  auto& unwanted = plugin_.serving();
  const auto followed = host::flip_back(around_, plugin_);
  if (!keeps(unwanted, followed)) others_.depart(unwanted);
  others_.restart_users(&unwanted, [](const Refusal&) {}); // `plugin why` of the user says it
}

/// Leaves the code of `unwanted` in memory if it cannot be seen out. True when it has.
bool Swap::keeps(Instance& unwanted, bool followed) {
  if (!probation_.hung() && followed) return false;
  unwanted.give_up(
      probation_.hung() ? "health() hangs" : "a loop that is stuck may still lead to it");
  return true;
}

/// A clause where the file that has failed in a trial is the configured one, as after an upgrade.
std::string Swap::left_for_the_next_start(const Refusal& why) const {
  if (!tried_ || judged_ || why.code == ServerEnds || origin_.on_command || origin_.copy ||
      !plugin_.config().swapped.empty())
    return {};
  const auto& serving = plugin_.serving();
  const auto found = sha256_of(source_of(around_.config.host, origin_.config));
  if (serving.state() != PluginState::Serving || !found || found == serving.sha256()) return {};
  return std::string{kNextStartTakesIt};
}

void Swap::end(const Refusal& why) {
  if (phase_ == SwapPhase::Failed) reply_.end(failure(why.text + left_for_the_next_start(why)));
  const auto& log = around_.services.log;
  const auto bad = phase_ != SwapPhase::Committed;
  log.write(
      plugin_.name(),
      bad ? SY_LOG_WARN : SY_LOG_INFO,
      "swap " + std::string{passed(phase_)} + " generation=" + std::to_string(generation_) +
          (bad ? " why=\"" + why.text + '"' : std::string{}));
  if (bad && judged_ && !restarts_) around_.records.exchange_undone(plugin_.name(), version_);
  json::object outcome{
      {"result", passed(phase_)},
      {"generation", generation_},
      {"version", version_},
      {"why", bad || verdict_.empty() ? why.text : verdict_}};
  const auto kept = shared_from_this();
  others_.ended(std::move(outcome), generation_);
  if (!bad || why.code == TakenBack || why.code == RestartedAnew || why.code == ServerEnds) return;
  for (const auto& tell : std::exchange(failed_, {}))
    tell(why);
}

} // namespace switchyard::host
