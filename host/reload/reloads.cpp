#include <host/config/parse.hpp>
#include <host/config/rules.hpp>
#include <host/plugin/plugin_set.hpp>
#include <host/plugin/source.hpp>
#include <host/plugin/verify.hpp>
#include <host/reload/difference.hpp>
#include <host/reload/overlap.hpp>
#include <host/reload/reloads.hpp>
#include <host/reload/restarts.hpp>
#include <host/services/services.hpp>
#include <host/swap/behind_others.hpp>
#include <host/swap/candidate.hpp>
#include <host/swap/departure.hpp>
#include <host/swap/flip.hpp>
#include <host/swap/hand_over.hpp>
#include <host/swap/losses.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>
#include <host/swap/trial.hpp>

#include <boost/algorithm/string/join.hpp>
#include <boost/json/array.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <filesystem>
#include <map>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;
using Clock = std::chrono::steady_clock;

namespace {

std::string joined(const std::vector<std::string>& sentences) {
  return boost::join(sentences, "\n");
}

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

  void depart(
      Generations& plugin, Instance& generation, std::function<void()> stopped = [] {}) const {
    host::depart(around.plugins, plugin, generation, wanted, std::move(stopped));
  }
};

/// One of them, from its begin to its end.
class Reloads::Reload : public std::enable_shared_from_this<Reload> {
public:
  Reload(State& reloads, Swapped swapped, bool dry_run, ControlReply reply = {})
      : reloads_{reloads}, swapped_{swapped}, dry_run_{dry_run}, reply_{std::move(reply)} {}

  [[nodiscard]] const ControlReply& reply() const noexcept { return reply_; }

  void begin() {
    steps_.push_back({"read", "", [this] { return read(); }});
    post_step();
  }

  /// Leaves everything as it was, and says why.
  void abandon(const std::string& why);

private:
  using Fault = std::optional<std::string>; ///< the sentence

  /// One step of the main thread: between two of them others are heard.
  struct Step {
    std::string phase;
    std::string plugin; ///< that it is about, if it is about one
    std::function<Fault()> run;
  };

  /// A plugin that is to run another generation.
  struct Fresh {
    const PluginConfig* wanted;
    Generations* plugin;
    Instance* generation;
    bool joins;                            ///< the configuration had no such plugin
    bool tried;                            ///< in a process that has ended
    std::unique_ptr<HandOver> hand_over{}; ///< of an exclusive one

    [[nodiscard]] const std::string& name() const { return wanted->name; }
  };

  void post_step() {
    behind_others(*reloads_.around.plugins.context, [self = shared_from_this()] { self->step(); });
  }

  void step();
  bool begin_anew_without_the_unasked(const Step& failed, const std::string& why);
  Fault read();
  Fault settle_swapped();
  [[nodiscard]] std::string
  or_else(const PluginConfig& wanted, const std::string& configured) const;
  Fault verify(const PluginConfig& wanted, bool changed);
  std::string why_it_stays(const Generations& known, const PluginConfig& wanted);
  [[nodiscard]] PluginConfig with_the_keys_of(const PluginConfig& wanted) const;
  [[nodiscard]] bool is_not_helped(const Generations& known, const PluginConfig& wanted) const;
  [[nodiscard]] bool runs_as_it_does(const Generations& known, const PluginConfig& wanted) const;
  [[nodiscard]] PluginConfig settled(PluginConfig wanted) const;
  [[nodiscard]] std::string why_untrusted(const PluginConfig& wanted) const;
  [[nodiscard]] std::string refusal_of_file(const PluginConfig& wanted) const;
  Fault plan();
  [[nodiscard]] std::vector<const Instance*> serving_afterwards() const;
  Fault foresee_restarts();
  OrRefusal<void> plan_hand_over(Fresh& fresh);
  Fault bring_up(Fresh& fresh);
  void foresee_ways_back();
  Fault flip();
  Fault change_hands();
  Fault promote(const Fresh& fresh);
  OrRefusal<void> prove(Instance& generation, Clock::duration paused = {}) const;
  OrRefusal<void> hand_over(Fresh& fresh);
  void record();
  void leave();
  void take_signatures();
  std::string undo(const std::string& why, const std::shared_ptr<Reload>& next = nullptr);
  bool turn_clients_away();
  void finish();

  [[nodiscard]] PluginSet& plugins() const { return reloads_.around.plugins.plugins; }

  [[nodiscard]] SwapRecords& records() const { return reloads_.around.plugins.records; }

  [[nodiscard]] Config& config() const { return reloads_.around.plugins.config; }

  [[nodiscard]] Fault at(const PluginConfig& wanted, const OrRefusal<void>& done) const {
    if (done) return std::nullopt;
    return next_.at(wanted.place) + ": " + done.error().text;
  }

  Change& change_of(const std::string& plugin, const char* if_new) {
    const auto known = std::ranges::find_if(changes_, [&](const Change& change) {
      return change.what == "plugin" && change.name == plugin;
    });
    if (known != changes_.end()) return *known;
    return changes_.emplace_back(Change{"plugin", plugin, if_new});
  }

  State& reloads_;
  const Swapped swapped_;
  const bool dry_run_;
  const ControlReply reply_;
  const Clock::time_point begun_ = Clock::now();
  std::deque<Step> steps_;
  Config next_;
  std::vector<Change> changes_;
  PluginDifference plugins_;
  std::vector<Fresh> fresh_;          ///< from the plan on, providers before consumers
  std::vector<const Fresh*> changed_; ///< those that have changed hands, in this order
  const Fresh* refused_ = nullptr;    ///< that could not, before any has let go
  std::vector<std::string> warnings_;
  std::vector<std::string> named_; ///< plugins of which the file names, now, what was swapped in
  std::map<std::string, std::string> staying_; ///< plugins whose other bytes have failed, and why
  RouteTable routes_;
  std::size_t waits_for_ = 0; ///< generations of the attempt before that still drain
  bool over_ = false;
};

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
  reply_.say(std::move(line));
  if (steps_.empty()) return finish();
  post_step();
}

/// See why_it_stays(). Each of them may be why a plan has failed, unless that has refused one of
/// them. False when none can be the cause.
bool Reloads::Reload::begin_anew_without_the_unasked(const Step& failed, const std::string& why) {
  auto staying = staying_;
  const bool any = failed.phase == "planned" && (refused_ == nullptr || !refused_->tried);
  for (const auto& fresh : fresh_) {
    const bool suspect = any || failed.plugin == fresh.name() || &fresh == refused_;
    if (fresh.tried && suspect)
      staying.emplace(
          fresh.name(), failed.phase == "planned" ? why : why + std::string{kNextStartTakesIt});
  }
  if (staying == staying_) return false;
  over_ = true;
  const auto next = std::make_shared<Reload>(reloads_, swapped_, dry_run_, reply_);
  next->staying_ = std::move(staying);
  static_cast<void>(undo(why, next)); // nobody has let go
  reloads_.current = next;
  if (next->waits_for_ == 0) next->begin();
  return true;
}

/// The file, and what follows from it.
Reloads::Reload::Fault Reloads::Reload::read() {
  std::error_code told_below;
  if (std::filesystem::is_other(config().file, told_below)) // a pipe would keep this thread
    return config().file + " is no regular file, and is read at the start only";
  auto loaded = load(config().file);
  if (!loaded) {
    auto text = describe(loaded.error());
    text.pop_back();
    return text;
  }
  next_ = *std::move(loaded);
  if (auto fault = settle_swapped()) return fault;
  auto found = difference(config(), next_);
  if (!found.fixed.empty()) {
    std::vector<std::string> sentences;
    for (const auto& problem : found.fixed)
      sentences.push_back(describe(next_.file, problem));
    return joined(sentences);
  }
  changes_ = std::move(found.changes);
  plugins_ = std::move(found.plugins);
  for (const auto& [positions, changed] :
       {std::pair{&plugins_.added, true},
        std::pair{&plugins_.changed, true},
        std::pair{&plugins_.unchanged, false}}) {
    for (const auto position : *positions) {
      const auto& wanted = next_.plugins[position];
      steps_.push_back({"verified", wanted.name, [this, &wanted, changed = changed] {
                          return verify(wanted, changed);
                        }});
    }
  }
  steps_.push_back({"planned", "", [this] { return plan(); }});
  return std::nullopt;
}

/// Versions that `plugin swap` has put in the place of what the file says.
Reloads::Reload::Fault Reloads::Reload::settle_swapped() {
  std::vector<std::string> asked;
  for (const auto& plugin : config().plugins) {
    const auto wanted = std::ranges::find(next_.plugins, plugin.name, &PluginConfig::name);
    if (plugin.swapped.empty()) continue;
    if (wanted == next_.plugins.end()) {
      warnings_.push_back(
          "plugin " + plugin.name +
          " goes with the version that plugin swap has brought: under another name, or when it is "
          "added again, it has what the file says");
      continue;
    }
    auto sha256 = plugins().find(plugin.name)->serving().sha256();
    if (sha256.empty()) sha256 = sha256_of(plugin.swapped).value_or(""); // it has failed
    const auto trusted = sha256_if_trusted(source_of(next_.host, *wanted), *wanted);
    const auto configured = trusted ? *trusted : std::string{};
    const bool pinned_away = !wanted->sha256.empty() && !sha256.empty() && wanted->sha256 != sha256;
    if (trusted && configured == sha256) {
      wanted->swapped = plugin.swapped; // no generation is needed for that
      named_.push_back(plugin.name);
    } else if (swapped_ == Swapped::Keep && !pinned_away) {
      wanted->swapped = plugin.swapped;
      warnings_.push_back(
          "plugin " + plugin.name + " keeps the version that plugin swap has brought" +
          (records().why_not_back(*wanted, configured).empty()
               ? "; \"switchyard plugin swap " + plugin.name + "\" takes \"" + wanted->library + '"'
               : ""));
    } else if (swapped_ != Swapped::Discard) {
      const auto to_keep = pinned_away ? "set sha256 to " + sha256 + " and reload" : "reload";
      asked.push_back(
          next_.at(wanted->place) + ": plugin." + plugin.name +
          ": plugin swap has put another version (sha256 " + sha256.substr(0, 16) +
          "…) in the place of \"" + wanted->library + "\": " + to_keep + " with --keep to keep it" +
          or_else(*wanted, configured));
    }
  }
  if (asked.empty()) return std::nullopt;
  return joined(asked);
}

/// The other choice of who has swapped the plugin; its library has the bytes `configured`.
std::string
Reloads::Reload::or_else(const PluginConfig& wanted, const std::string& configured) const {
  if (const auto why = records().why_not_back(wanted, configured); !why.empty())
    return "; what the file says " + std::string{why};
  const auto held = records().held_against(wanted.name, configured);
  return ", or reload with --discard to take what the file says" + (held ? "; " + *held : "");
}

Reloads::Reload::Fault Reloads::Reload::verify(const PluginConfig& wanted, bool changed) {
  auto* known = plugins().find(wanted.name);
  if (changed && known != nullptr && runs_as_it_does(*known, wanted)) {
    const auto why = why_untrusted(wanted);
    if (why.empty()) return std::nullopt;
    return next_.at(wanted.place) + ": " + why;
  }
  if (known != nullptr && known->serving().state() != PluginState::Serving &&
      (!changed || is_not_helped(*known, wanted))) {
    warnings_.push_back(
        "plugin " + wanted.name + " does not serve; \"switchyard plugin swap " + wanted.name +
        (wanted.swapped.empty() ? "" : ' ' + wanted.swapped) +
        "\" tries it again, or says why it takes a restart");
    return std::nullopt;
  }
  if (!changed) {
    const auto& serving = known->serving();
    const auto found = sha256_of(source_of(next_.host, wanted));
    if (!found && !wanted.swapped.empty())
      return std::nullopt; // the disk has not taken its copy yet
    if (found == serving.sha256()) {
      if (const auto why = why_untrusted(wanted); !why.empty())
        warnings_.push_back(
            "plugin " + wanted.name + " serves on, and the next start will not take it: " + why);
      return std::nullopt;
    }
    if (const auto why = why_it_stays(*known, wanted); !why.empty()) {
      warnings_.push_back(
          "plugin " + wanted.name + " stays, although its file is another now: " + why);
      return std::nullopt;
    }
  }
  const auto joins = known == nullptr;
  if (joins) {
    known = &plugins().join(wanted);
  } else if (const auto refusal = reloads_.around.swaps.not_now(wanted.name, next_.swap)) {
    return at(wanted, *refusal);
  }
  auto& generation = joins ? known->serving() : known->prepare({.config = settled(wanted)});
  generation.come_with(next_);
  auto judged = generation.verify();
  if (judged && !joins) judged = stays_registrar(*known);
  if (judged && !changed)
    judged = try_out(reloads_.around.plugins, next_.swap, generation, dry_run_);
  if (!judged && !changed) { // nobody has asked for it: see why_it_stays()
    known->discard();
    warnings_.push_back(
        "plugin " + wanted.name + " stays, although its file is another now: " +
        judged.error().text + std::string{kNextStartTakesIt});
    return std::nullopt;
  }
  fresh_.push_back({&wanted, known, &generation, joins, !changed});
  if (auto fault = at(wanted, judged)) return fault;
  if (const auto held = records().held_against(wanted.name, generation.sha256()))
    warnings_.push_back("plugin " + wanted.name + ": " + *held);
  auto& change = change_of(wanted.name, "swapped");
  change.to = generation.manifest()->version;
  if (const auto* before = joins ? nullptr : known->serving().manifest(); before != nullptr)
    change.from = before->version;
  return std::nullopt;
}

/// What nobody has asked for is not to keep a reload from what somebody has, as new certificates
/// after the upgrade of a package. Empty: the new file can be taken.
std::string Reloads::Reload::why_it_stays(const Generations& known, const PluginConfig& wanted) {
  if (const auto failed = staying_.find(wanted.name); failed != staying_.end())
    return failed->second;
  const auto* serving = known.serving().manifest();
  if (serving != nullptr && serving->exclusive) return "plugin swap takes it, or a restart";
  if (const auto refusal = reloads_.around.swaps.not_now(wanted.name, next_.swap))
    return refusal->text;
  const auto refusal = refusal_of_file(wanted);
  // That program may be of a later version than this process, as the file is.
  return refusal.empty() ? refusal
                         : refusal + "; \"switchyard check\" tells whether a restart would take it";
}

/// Its table as it is now, but for those.
PluginConfig Reloads::Reload::with_the_keys_of(const PluginConfig& wanted) const {
  auto now = *std::ranges::find(config().plugins, wanted.name, &PluginConfig::name);
  now.trusted_keys = wanted.trusted_keys;
  return now;
}

/// It does not serve, and only its keys change. It is tried again when it gets one that it has
/// lacked, unless another is withdrawn: that is not to fail with it.
bool Reloads::Reload::is_not_helped(const Generations& known, const PluginConfig& wanted) const {
  if (with_the_keys_of(wanted) != wanted) return false;
  const auto& keys = wanted.trusted_keys;
  const auto stays = [&](const auto& key) { return std::ranges::find(keys, key) != keys.end(); };
  const auto withdraws = !keys.empty() && !std::ranges::all_of(config().host.trusted_keys, stays);
  return withdraws || !known.serving().lacks_key() || !refusal_of_file(wanted).empty();
}

/// Its table has other keys, or names or pins what was swapped in. Then it needs no new generation,
/// of which exclusive plugins could not all have one.
bool Reloads::Reload::runs_as_it_does(const Generations& known, const PluginConfig& wanted) const {
  auto now = with_the_keys_of(wanted);
  if (!wanted.swapped.empty()) now.sha256 = wanted.sha256;
  if (std::ranges::find(named_, wanted.name) != named_.end()) now.library = wanted.library;
  const auto& serving = known.serving();
  return now == wanted && serving.state() == PluginState::Serving &&
         sha256_of(source_of(next_.host, wanted)) == serving.sha256();
}

/// As it is from the flip on: where the file names what was swapped in, it is the one that counts.
PluginConfig Reloads::Reload::settled(PluginConfig wanted) const {
  if (std::ranges::find(named_, wanted.name) != named_.end()) wanted.swapped.clear();
  return wanted;
}

/// By its pin, and by keys whose files may hold others by now. Empty: it is trusted.
std::string Reloads::Reload::why_untrusted(const PluginConfig& wanted) const {
  if (wanted.sha256.empty() && wanted.trusted_keys.empty()) return {};
  return refusal_of_file(settled(wanted));
}

std::string Reloads::Reload::refusal_of_file(const PluginConfig& wanted) const {
  const auto place = next_.at(wanted.place);
  const auto judged = judge_library({wanted.name, source_of(next_.host, wanted), place}, wanted);
  return judged ? "" : judged.error().text;
}

/// Their place among each other and in the process.
Reloads::Reload::Fault Reloads::Reload::plan() {
  auto planned = plugins().fits(next_);
  if (!planned) return describe(next_.file, {0, {}, planned.error().text});
  routes_ = std::move(planned->routes);
  std::ranges::sort(fresh_, {}, [&](const Fresh& fresh) {
    return std::ranges::find(planned->order, fresh.plugin);
  });
  const auto problems = reloads_.around.judge(next_, routes_, warnings_);
  if (!problems.empty()) return joined(problems);
  const auto told = doubts(config());
  for (auto& doubt : doubts(next_)) {
    if (std::ranges::find(told, doubt) == told.end()) warnings_.push_back(std::move(doubt));
  }
  std::vector<const Instance*> all;
  for (const auto& fresh : fresh_)
    all.push_back(fresh.generation);
  for (auto& fresh : fresh_) {
    auto fits = may_overlap(*fresh.generation, all, plugins_.removed, plugins());
    if (fits) fits = plan_hand_over(fresh);
    if (fits) fits = records().no_step_back(fresh.name(), fresh.generation->sha256());
    if (auto fault = at(*fresh.wanted, fits)) return fault;
    if (auto losses = foresee_losses(*fresh.plugin, plugins().dispatch()->routes, routes_))
      warnings_.push_back(*std::move(losses));
  }
  if (auto fault = foresee_restarts()) return fault;

  for (const auto& fresh : fresh_) {
    if (fresh.tried) continue;
    const auto probe = [this, &fresh] {
      const auto& around = reloads_.around.plugins;
      return at(*fresh.wanted, try_out(around, next_.swap, *fresh.generation, dry_run_));
    };
    steps_.push_back({"probed", fresh.name(), probe});
  }
  if (dry_run_) {
    foresee_ways_back();
    return std::nullopt;
  }
  for (auto& fresh : fresh_)
    steps_.push_back({"healthy", fresh.name(), [this, &fresh] { return bring_up(fresh); }});
  steps_.push_back({"flipped", "", [this] { return flip(); }});
  return std::nullopt;
}

/// What the flip would say of plugins that keep their version, and so the one before it.
void Reloads::Reload::foresee_ways_back() {
  for (const auto& wanted : next_.plugins) {
    if (std::ranges::find(fresh_, &wanted, &Fresh::wanted) != fresh_.end()) continue;
    if (auto warning = records().unsigned_before(wanted)) warnings_.push_back(*std::move(warning));
  }
}

std::vector<const Instance*> Reloads::Reload::serving_afterwards() const {
  std::vector<const Instance*> serving;
  for (const auto& wanted : next_.plugins) {
    if (const auto fresh = std::ranges::find(fresh_, &wanted, &Fresh::wanted);
        fresh != fresh_.end()) {
      serving.push_back(fresh->generation);
    } else if (const auto& known = *plugins().find(wanted.name); known.in_use()) {
      serving.push_back(&known.serving());
    }
  }
  return serving;
}

/// The answer says "restarted" of those that are in it for no other reason.
Reloads::Reload::Fault Reloads::Reload::foresee_restarts() {
  const auto serving = serving_afterwards();
  for (const auto& fresh : fresh_) {
    if (fresh.joins) continue;
    const auto users = plan_restarts(*fresh.plugin, serving, reloads_.around, next_.swap);
    if (!users) {
      refused_ = &fresh;
      return at(*fresh.wanted, users.error());
    }
    for (const auto* user : *users)
      change_of(user->name(), "restarted");
  }
  return std::nullopt;
}

/// What is exclusive is handed over, and one such plugin at a time: a second could only wait, and
/// nobody would serve meanwhile.
OrRefusal<void> Reloads::Reload::plan_hand_over(Fresh& fresh) {
  if (fresh.joins || !HandOver::needed(*fresh.plugin)) return {};
  for (const auto& other : fresh_) {
    if (other.hand_over) return refuse(RefusalCode::ReloadExclusive, fresh.name(), {other.name()});
  }
  fresh.hand_over = std::make_unique<HandOver>(*fresh.plugin);
  return HandOver::possible(*fresh.plugin);
}

/// Up to where it could serve. One that joins gives its interfaces already, even those of one that
/// is to go: those that come after it may need them.
Reloads::Reload::Fault Reloads::Reload::bring_up(Fresh& fresh) {
  auto& generation = *fresh.generation;
  if (fresh.joins) {
    auto done = generation.stand_by();
    if (done) done = generation.activate();
    if (done && !generation.unbound().empty())
      done = refuse(RefusalCode::Unbound, fresh.name(), {generation.unbound().front()});
    if (done) done = prove(generation);
    if (done) done = generation.publish();
    return at(*fresh.wanted, done);
  }
  auto done = records().on_trial(*fresh.plugin, *fresh.wanted, next_.host);
  if (done) done = generation.stand_by();
  if (done && !fresh.hand_over) done = begin_work(*fresh.plugin, nullptr);
  if (done && !fresh.hand_over) done = prove(generation);
  return at(*fresh.wanted, done);
}

/// It says that it is well, and answers in its protocols.
OrRefusal<void> Reloads::Reload::prove(Instance& generation, Clock::duration paused) const {
  if (auto well = prove_well(generation); !well) return well;
  return prove_answers(
      reloads_.around.plugins, next_.swap, generation.served(), generation.generation(), paused);
}

Reloads::Reload::Fault Reloads::Reload::flip() {
  auto follow = reloads_.around.prepare(next_, routes_);
  if (!follow) return joined(follow.error());
  if (auto fault = change_hands()) return fault;

  // From here on nothing fails.
  for (const auto& plugin : named_)
    std::ranges::find(next_.plugins, plugin, &PluginConfig::name)->swapped.clear();
  config() = next_;
  plugins().follow();
  if (const auto stuck = (*follow)()) warnings_.push_back(*stuck);
  for (const auto* fresh : changed_) { // only now have its old users had their last new client
    if (auto* before = fresh->plugin->warm()) before->give_no_leases();
  }
  records().at_once([this] { record(); }); // before old code is called, which may crash
  take_signatures();
  leave();
  for (const auto& wanted : next_.plugins) {
    if (auto warning = records().unsigned_before(wanted)) warnings_.push_back(*std::move(warning));
  }
  if (const auto& unsaved = records().unsaved(); !unsaved.empty()) warnings_.push_back(unsaved);
  return std::nullopt;
}

/// An exclusive plugin comes last, for nobody serves while it is handed over. Those that did not
/// serve are called only once that has gone well, for nobody can undo what a call has done.
Reloads::Reload::Fault Reloads::Reload::change_hands() {
  Fresh* exclusive = nullptr;
  std::vector<const Fresh*> newcomers;
  for (auto& fresh : fresh_) {
    if (fresh.hand_over) {
      exclusive = &fresh;
    } else if (fresh.generation->origin().arrival == Arrival::Newcomer) {
      newcomers.push_back(&fresh);
    } else if (auto fault = promote(fresh)) {
      refused_ = &fresh;
      return fault;
    }
  }
  if (exclusive != nullptr) {
    if (auto fault = at(*exclusive->wanted, hand_over(*exclusive))) return fault;
  }
  for (const auto* fresh : newcomers) {
    if (auto fault = promote(*fresh)) return fault;
  }
  return exclusive != nullptr ? promote(*exclusive) : std::nullopt;
}

Reloads::Reload::Fault Reloads::Reload::promote(const Fresh& fresh) {
  if (fresh.joins) return at(*fresh.wanted, fresh.generation->take_registrations(nullptr));
  const auto changed = host::change_hands(reloads_.around.plugins, *fresh.plugin);
  if (!changed) return at(*fresh.wanted, changed);
  fresh.generation->announce();
  changed_.push_back(&fresh);
  return std::nullopt;
}

OrRefusal<void> Reloads::Reload::hand_over(Fresh& fresh) {
  auto done = begin_work(*fresh.plugin, fresh.hand_over.get());
  if (done) done = prove(*fresh.generation, fresh.hand_over->pause());
  if (done) done = fresh.hand_over->in_time(next_.swap.pause);
  if (done) done = records().before_flip(*fresh.plugin);
  return done;
}

/// What the next start is to take.
void Reloads::Reload::record() {
  for (const auto* fresh : changed_)
    commit(reloads_.around.plugins, *fresh->plugin, fresh->plugin->warm());
  for (const auto& name : named_) {
    records().named(name);
    auto& plugin = *plugins().find(name);
    plugin.serving().take_library(source_of(config().host, plugin.config()));
  }
  for (const auto& plugin : plugins_.removed)
    records().removed(plugin);
  for (const auto& fresh : fresh_) { // it may have been taken out while no server ran
    if (fresh.joins) records().added(fresh.name(), fresh.generation->sha256());
  }
}

/// Sees those out that nobody leads to any more. A loop that is stuck may: then they are retained
/// at the end of their drain, for none is stopped before every loop has had a turn.
void Reloads::Reload::leave() {
  const auto& around = reloads_.around.plugins;
  for (const auto* fresh : changed_) {
    auto& plugin = *fresh->plugin;
    reloads_.around.swaps.restart_users(plugin);
    if (plugin.warm() != nullptr) reloads_.depart(plugin, plugin.retire());
  }
  std::vector<Generations*> parting; // sweep() may come in between
  for (const auto& plugin : around.plugins.parting())
    parting.push_back(plugin.get());
  for (auto* plugin : parting) {
    if (std::ranges::find(plugins_.removed, plugin->name()) == plugins_.removed.end()) continue;
    reloads_.around.swaps.forget(*plugin);
    if (plugin->serving().state() != PluginState::Serving) continue;
    plugin->serving().unbind_lasting();
    reloads_.depart(*plugin, plugin->serving());
  }
  around.plugins.sweep();
}

/// A rollback or a quarantine needs one that is trusted then, when the file may be another.
void Reloads::Reload::take_signatures() {
  for (const auto& wanted : next_.plugins) {
    auto& serving = plugins().find(wanted.name)->serving();
    if (wanted.trusted_keys.empty() || serving.state() != PluginState::Serving) continue;
    auto signature = signature_of({wanted.name, source_of(next_.host, wanted), {}});
    if (!signature || *signature == serving.signature() ||
        !judge_library({wanted.name, serving.staged(), {}, *signature}, wanted))
      continue;
    serving.take_signature(*std::move(signature));
    records().signed_anew(serving);
  }
}

/// Those that have changed hands have them again, and what is new goes: consumers before providers.
/// A sentence when one that serves has let go and cannot go on. `next` begins when the last of
/// those that drain has gone, if any does.
std::string Reloads::Reload::undo(const std::string& why, const std::shared_ptr<Reload>& next) {
  std::string lost;
  const auto see_out = [&](Generations& plugin, Instance& generation) {
    if (next) ++next->waits_for_;
    reloads_.depart(plugin, generation, [next] {
      if (next && --next->waits_for_ == 0) next->begin();
    });
  };
  for (auto fresh = changed_.rbegin(); fresh != changed_.rend(); ++fresh) {
    auto& plugin = *(*fresh)->plugin;
    auto& unwanted = plugin.serving();
    if (plugin.warm() == nullptr) { // nobody has served before
      unwanted.fail(refuse(RefusalCode::NotReloaded, plugin.name(), {why}));
    } else {
      change_hands_back(reloads_.around.plugins, plugin);
      see_out(plugin, unwanted);
    }
  }
  for (const auto& plugin : plugins().plugins()) { // one that joins may have come in its place
    if (plugin->serving().state() == PluginState::Serving) plugin->serving().reclaim_leases();
  }
  const auto called = turn_clients_away();
  for (auto fresh = fresh_.rbegin(); fresh != fresh_.rend(); ++fresh) {
    auto& plugin = *fresh->plugin;
    if (fresh->joins) {
      if (called && is_at_work(fresh->generation->state())) {
        see_out(plugin, *fresh->generation);
      } else {
        fresh->generation->stop();
      }
      plugins().part(plugin);
    } else if (fresh->hand_over) {
      const auto refusal = refuse(RefusalCode::NotReloaded, plugin.name(), {why});
      const auto said = withdraw(reloads_.around.plugins, plugin, *fresh->hand_over, refusal);
      if (said != refusal) lost = said.text;
    } else {
      plugin.discard();
    }
  }
  for (const auto& fresh : fresh_)
    records().withdrawn(fresh.wanted->name);
  return lost;
}

/// Those that join may have been called: in a flip that has failed, or by a registrar from which
/// nothing is withheld. True when such a call is left: then they need a drain, all of them, for it
/// may wait for another one.
bool Reloads::Reload::turn_clients_away() {
  bool called = false;
  for (const auto& fresh : fresh_) {
    if (!fresh.joins || !is_at_work(fresh.generation->state())) continue;
    fresh.generation->unbind_lasting();
    called |= fresh.generation->calls() != 0;
  }
  return called;
}

void Reloads::Reload::abandon(const std::string& why) {
  if (std::exchange(over_, true)) return;
  const auto lost = undo(why);
  const auto& said = lost.empty() ? why : lost;
  const auto* kept = lost.empty() ? "everything stays as it was: " : "but ";
  if (!dry_run_) reloads_.around.ended(ReloadEnd::Failed, "not reloaded, " + (kept + said));
  reply_.end(failure(said));
  reloads_.around.swaps.hold(false);
  reloads_.current = nullptr; // perhaps the last hold on this but the caller's
}

void Reloads::Reload::finish() {
  over_ = true;
  json::array changes;
  for (const auto& change : changes_)
    changes.emplace_back(to_json(change));
  json::object answer{
      {"file", next_.file},
      {"dry_run", dry_run_},
      {"changes", std::move(changes)},
      {"certificates", next_.tls.has_value()},
      {"took_ms",
       std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begun_).count()}};
  if (!warnings_.empty()) answer["warnings"] = json::array(warnings_.begin(), warnings_.end());
  if (dry_run_) {
    static_cast<void>(undo({})); // nobody has let go
  } else {
    for (const auto& warning : warnings_)
      reloads_.around.ended(ReloadEnd::DoneBut, "reloaded, but " + warning);
    const auto* certificates = next_.tls ? "certificates reloaded, " : "";
    reloads_.around.ended(
        ReloadEnd::Done, "reloaded " + next_.file + ": " + certificates + summary(changes_));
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
