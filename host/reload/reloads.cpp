#include <host/reload/changeover.hpp>
#include <host/reload/planning.hpp>
#include <host/reload/reloads.hpp>
#include <host/reload/selection.hpp>
#include <host/swap/behind_others.hpp>
#include <host/swap/candidate.hpp>
#include <host/swap/departure.hpp>
#include <host/swap/swaps.hpp>

#include <boost/json/array.hpp>

#include <chrono>
#include <deque>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;
using Clock = std::chrono::steady_clock;

namespace {

json::object to_json(const Change& change) {
  return {
      {"what", change.what},
      {"name", change.name},
      {"change", change.change},
      {"from", change.from},
      {"to", change.to}};
}

/// A line of the log: "plugin grpc added, limits.spin changed".
std::string summary(const std::vector<Change>& changes) {
  std::string text;
  for (const auto& change : changes) {
    text += (text.empty() ? "" : ", ") + (change.what == "setting" ? "" : change.what + ' ') +
            change.name + ' ' + change.change;
  }
  return text.empty() ? "nothing else has changed" : text;
}

} // namespace

struct Reloads::State {
  ReloadSurroundings around;
  std::shared_ptr<Reload> current{};
  std::shared_ptr<const int> wanted = std::make_shared<const int>(0); ///< null: the server ends
};

/// One of them, from its begin to its end.
class Reloads::Reload : public std::enable_shared_from_this<Reload> {
public:
  Reload(State& reloads, Swapped swapped, bool dry_run, ControlReply reply = {})
      : reloads_{reloads},
        swapped_{swapped},
        reply_{std::move(reply)},
        draft_{reloads.around, dry_run} {}

  [[nodiscard]] const ControlReply& reply() const noexcept { return reply_; }

  void begin() {
    steps_.push_back({"read", "", [this] { return read(); }});
    post_step();
  }

  /// Leaves everything as it was, and says why.
  void abandon(const std::string& why);

private:
  /// One step of the main thread: between two of them others are heard.
  struct Step {
    std::string phase;  ///< empty: the answer has no line for it
    std::string plugin; ///< that it is about, if it is about one
    std::function<ReloadFault()> run;
  };

  void post_step() {
    behind_others(*reloads_.around.plugins.context, [self = shared_from_this()] { self->step(); });
  }

  ReloadFault read();
  ReloadFault plan();
  void step();
  bool begin_anew_without_the_unasked(const Step& failed, const std::string& why);
  void finish();

  State& reloads_;
  const Swapped swapped_;
  const ControlReply reply_;
  const Clock::time_point begun_ = Clock::now();
  const SeeOut see_out_ = [this](Generations& plugin, Instance& generation) {
    depart(reloads_.around.plugins, plugin, generation, reloads_.wanted);
  };
  std::deque<Step> steps_;
  ReloadDraft draft_;
  StayingPlugins staying_;
  std::size_t waits_for_ = 0; ///< generations of the attempt before that still drain
  bool over_ = false;
};

/// The file, and from it the steps up to the plan.
ReloadFault Reloads::Reload::read() {
  if (auto fault = read_next(draft_, swapped_)) return fault;
  const auto select_each = [this](const std::vector<std::size_t>& positions, bool changed) {
    for (const auto position : positions) {
      const auto& wanted = draft_.next.plugins[position];
      const auto select = [this, &wanted, changed] {
        return select_generation(draft_, wanted, changed, staying_);
      };
      steps_.push_back({"verified", wanted.name, select});
    }
  };
  select_each(draft_.tables.added, true);
  select_each(draft_.tables.changed, true);
  select_each(draft_.tables.unchanged, false);
  steps_.push_back({"planned", "", [this] { return plan(); }});
  return std::nullopt;
}

/// The plan, and from it the steps up to the flip.
ReloadFault Reloads::Reload::plan() {
  if (auto fault = plan_reload(draft_)) return fault;
  for (const auto& fresh : draft_.fresh) {
    if (fresh.tried) continue;
    const auto probe = [this, &fresh] {
      const auto& around = reloads_.around.plugins;
      return draft_.at(
          *fresh.wanted, try_out(around, draft_.next.swap, *fresh.generation, draft_.dry_run));
    };
    steps_.push_back({"probed", fresh.name(), probe});
  }
  if (draft_.dry_run) return std::nullopt;
  steps_.push_back({"", "", [this] { return put_on_trial(draft_); }});
  for (auto& fresh : draft_.fresh)
    steps_.push_back({"healthy", fresh.name(), [this, &fresh] { return bring_up(draft_, fresh); }});
  steps_.push_back({"flipped", "", [this] { return flip_reload(draft_, see_out_); }});
  return std::nullopt;
}

void Reloads::Reload::step() {
  if (over_) return; // the server has begun to stop
  const auto step = std::move(steps_.front());
  steps_.pop_front();
  const auto begun = Clock::now();
  if (const auto fault = step.run()) {
    if (!begin_anew_without_the_unasked(step, *fault)) abandon(*fault);
    return;
  }
  const auto took = std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - begun);
  json::object line{{"phase", step.phase}, {"took_us", took.count()}};
  if (!step.plugin.empty()) line["plugin"] = step.plugin;
  if (!step.phase.empty()) reply_.say(std::move(line));
  if (steps_.empty()) return finish();
  post_step();
}

/// Of the plugins that nobody has asked for (selection.hpp), each may be why a plan has failed,
/// unless that has refused one of them. False when none can be the cause.
bool Reloads::Reload::begin_anew_without_the_unasked(const Step& failed, const std::string& why) {
  auto staying = staying_;
  const bool any =
      failed.phase == "planned" && (draft_.refused == nullptr || !draft_.refused->tried);
  for (const auto& fresh : draft_.fresh) {
    const bool suspect = any || failed.plugin == fresh.name() || &fresh == draft_.refused;
    if (fresh.tried && suspect)
      staying.emplace(
          fresh.name(), failed.phase == "planned" ? why : why + std::string{kNextStartTakesIt});
  }
  if (staying == staying_) return false;
  over_ = true;
  const auto next = std::make_shared<Reload>(reloads_, swapped_, draft_.dry_run, reply_);
  next->staying_ = std::move(staying);
  const auto see_out_before_next = [&](Generations& plugin, Instance& generation) {
    ++next->waits_for_;
    depart(reloads_.around.plugins, plugin, generation, reloads_.wanted, [next] {
      if (--next->waits_for_ == 0) next->begin();
    });
  };
  static_cast<void>(undo_reload(draft_, why, see_out_before_next)); // nobody has let go
  reloads_.current = next;
  if (next->waits_for_ == 0) next->begin();
  return true;
}

void Reloads::Reload::abandon(const std::string& why) {
  if (std::exchange(over_, true)) return;
  const auto lost = undo_reload(draft_, why, see_out_);
  const auto& said = lost.empty() ? why : lost;
  const auto* kept = lost.empty() ? "everything stays as it was: " : "but ";
  if (!draft_.dry_run) reloads_.around.ended(ReloadEnd::Failed, "not reloaded, " + (kept + said));
  reply_.end(failure(said));
  reloads_.around.swaps.hold(false);
  reloads_.current = nullptr; // perhaps the last hold on this but the caller's
}

void Reloads::Reload::finish() {
  over_ = true;
  json::array changes;
  for (const auto& change : draft_.changes)
    changes.emplace_back(to_json(change));
  json::object answer{
      {"file", draft_.next.file},
      {"dry_run", draft_.dry_run},
      {"changes", std::move(changes)},
      {"certificates", draft_.next.tls.has_value()},
      {"took_ms",
       std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begun_).count()}};
  if (!draft_.warnings.empty())
    answer["warnings"] = json::array(draft_.warnings.begin(), draft_.warnings.end());
  if (draft_.dry_run) {
    static_cast<void>(undo_reload(draft_, {}, see_out_)); // nobody has let go
  } else {
    for (const auto& warning : draft_.warnings)
      reloads_.around.ended(ReloadEnd::DoneBut, "reloaded, but " + warning);
    const auto* certificates = draft_.next.tls ? "certificates reloaded, " : "";
    reloads_.around.ended(
        ReloadEnd::Done,
        "reloaded " + draft_.next.file + ": " + certificates + summary(draft_.changes));
  }
  reply_.end(std::move(answer));
  reloads_.around.swaps.hold(false);
  reloads_.current = nullptr;
}

Reloads::Reloads(ReloadSurroundings surroundings)
    : state_{std::make_unique<State>(State{std::move(surroundings)})} {}

Reloads::~Reloads() = default;

ControlReply Reloads::reload(Swapped swapped, bool dry_run) {
  auto& s = *state_;
  const auto refused = [&](const std::string& why) {
    if (!dry_run)
      s.around.ended(ReloadEnd::Failed, "not reloaded, everything stays as it was: " + why);
    return failure(why);
  };
  if (!s.wanted) return refused("the server stops");
  if (s.current) return refused("another reload is under way: wait until that has ended");
  if (const auto open = s.around.swaps.open())
    return refused(*open + ": reload once that has ended");
  const auto begun = std::make_shared<Reload>(s, swapped, dry_run);
  s.current = begun;
  s.around.swaps.hold(true);
  begun->begin();
  return begun->reply();
}

bool Reloads::under_way() const noexcept {
  return state_->current != nullptr;
}

void Reloads::end() {
  state_->wanted.reset();
  if (const auto kept = state_->current) kept->abandon("the server stops");
}

} // namespace switchyard::host
