#include <host/plugin/control_api.hpp>
#include <host/plugin/control_call.hpp>
#include <host/plugin/descriptor.hpp>
#include <host/plugin/drain_end.hpp>
#include <host/plugin/instance.hpp>
#include <host/plugin/instance_interfaces.hpp>
#include <host/plugin/keep_for_ever.hpp>
#include <host/plugin/plugin_code.hpp>
#include <host/plugin/probe.hpp>
#include <host/plugin/rehearsal.hpp>
#include <host/plugin/staging.hpp>
#include <host/plugin/trust.hpp>
#include <host/plugin/verify.hpp>

#include <boost/assert.hpp>

#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace switchyard::host {
namespace {

using enum RefusalCode;

/// What code that stays in memory may reach until the process ends.
struct Remains {
  std::unique_ptr<InstanceServices> services;
  std::optional<PluginCode> code;
  std::shared_ptr<DrainEnd> drain_end;
  sy_instance* instance;
};

} // namespace

std::string source_of(const HostConfig& host, const PluginConfig& plugin) {
  const auto& library = plugin.swapped.empty() ? plugin.library : plugin.swapped;
  if (library.find('/') != std::string::npos) return library;
  return host.plugin_dir + (host.plugin_dir.ends_with('/') ? "" : "/") + library;
}

std::string_view to_string(PluginState state) noexcept {
  constexpr std::array<std::string_view, 16> kNames{
      "found",
      "staged",
      "verified",
      "probed",
      "loaded",
      "inited",
      "started",
      "canary",
      "serving",
      "warm",
      "quiesced",
      "draining",
      "stopped",
      "unloaded",
      "retained",
      "failed"};
  return kNames[static_cast<std::size_t>(state)];
}

struct Instance::State {
  State(const PluginEnvironment& environment, PluginOrigin from)
      : around{environment}, origin{std::move(from)}, path{source_of(around.config.host, config)} {}

  ~State() {
    if (!retained) return;
    auto* instance = plugin ? plugin->instance() : nullptr;
    keep_for_ever(std::make_shared<Remains>(
        Remains{std::move(services), std::move(code), std::move(drain_end), instance}));
  }

  State(const State&) = delete;
  State& operator=(const State&) = delete;

  const PluginEnvironment around;
  const PluginOrigin origin;
  const PluginConfig& config = origin.config;
  std::string path;
  const std::chrono::milliseconds limit = around.config.limits.control_timeout;
  const ControlCaller call{
      around.control,
      config.isolation == Isolation::Process ? limit + kStandInMargin : limit,
      config.name};

  std::shared_ptr<const Config> coming;
  PluginState state = PluginState::Found;
  std::string why;
  std::string forced;
  std::string unwell;
  bool lacks_key = false;
  bool lost = false;
  bool retained = false;
  bool drains_in_process = false; ///< it is isolated, and had one when its drain began
  std::string must_stay;   ///< why a provider may yet read what it has registered; empty: none
  std::uint32_t share = 0; ///< of a Canary

  std::optional<StagedFile> file; ///< from Staged on
  std::uint32_t generation = 0;
  std::optional<VerifiedPlugin> verified; ///< from Verified on
  std::optional<PluginCode> code;         ///< from Loaded on, as the next three
  std::optional<ControlApi> plugin;
  std::unique_ptr<InstanceServices> services;
  std::optional<InstanceInterfaces> interfaces;
  std::shared_ptr<DrainEnd> drain_end; ///< from Draining on

  [[nodiscard]] std::string place() const { return around.config.at(config.place); }

  [[nodiscard]] std::string settings() const {
    return config.config.empty() ? "{}" : config.config;
  }

  [[nodiscard]] StagedPlugin staged() const {
    return {config.name, path, file->path(), file->sha256(), generation, *verified, false, coming};
  }

  [[nodiscard]] bool has_process() const {
    return code->isolated() != nullptr && code->isolated()->standing().process != 0;
  }

  void log(sy_log_level level, std::string_view line) const {
    const auto& log = around.services.log;
    if (log.enabled(level)) log.write(config.name, level, line);
  }

  Refusal failed(Refusal refusal) {
    state = PluginState::Failed;
    why = refusal.text;
    return refusal;
  }

  /// `done`; if that is a refusal, whatever has begun is ended after it. Failed at last.
  OrRefusal<void> or_end(OrRefusal<void> done) {
    if (done) return done;
    failed(done.error());
    if (done.error().code == CallHung) {
      stay(); // as its sentence says
    } else {
      end();
    }
    return done;
  }

  /// What a process of its own keeps it from.
  [[nodiscard]] std::optional<Refusal> not_isolated(const Manifest& manifest) const {
    if (config.isolation == Isolation::None) return std::nullopt;
    const auto at = around.config.at(config.isolation_place);
    if (!manifest.requires_.empty())
      return refuse(IsolatedRequires, config.name, {manifest.requires_[0].interface, at});
    if (!manifest.provides.empty())
      return refuse(IsolatedProvides, config.name, {manifest.provides[0].interface, at});
    if (manifest.exclusive) return refuse(IsolatedExclusive, config.name, {at});
    return std::nullopt;
  }

  OrRefusal<void> load() {
    if (config.isolation == Isolation::Process) {
      BOOST_ASSERT(around.isolate);
      code.emplace(around.isolate(staged()));
    } else {
      auto loaded = PluginCode::load(call, staged());
      if (!loaded) return loaded.error();
      code.emplace(*std::move(loaded));
    }
    state = PluginState::Loaded;
    auto* isolated = code->isolated();
    if (isolated == nullptr) {
      if (auto fits = check_descriptor(config.name, path, code->api(), *verified); !fits)
        return fits;
    }
    services = std::make_unique<InstanceServices>(
        around.services, around.loops, config.name, required_ids(verified->manifest));
    services->manifest_id = verified->manifest.id;
    for (const auto& required : verified->manifest.requires_)
      services->min_minors[required.interface] = required.min_minor;
    plugin.emplace(call, code->api(), isolated == nullptr ? nullptr : isolated->handle());
    interfaces.emplace(call, *plugin, *services);
    return {};
  }

  OrRefusal<void> init() {
    auto& journal = around.services.journal;
    if (origin.arrival == Arrival::Successor) journal.keep_aside(services.get());
    if (origin.arrival == Arrival::Newcomer) journal.withhold_lasting(services.get());
    auto inited = plugin->init(services->host, settings());
    if (!inited) return inited;
    services->phase = ServicePhase::Running;
    state = PluginState::Inited;
    return {};
  }

  /// stop and destroy; a clause when the instance is not known to have ended.
  std::optional<std::string> end_instance() {
    if (const auto stopped = plugin->stop(); !stopped) return stopped.error().text;
    const auto forgotten = services->stopped(std::chrono::steady_clock::now() + limit);
    const auto closed = services->close_forgotten(); // or they would lead to what is freed now
    if (!closed.empty()) force(closed);
    if (!loops_left()) return "a loop does not return from it";
    const auto left = services->callbacks_left(std::chrono::steady_clock::now() + limit);
    if (!left.empty()) return left + " left";
    if (!forgotten.empty()) force(forgotten);
    if (const auto destroyed = plugin->destroy(); !destroyed) return destroyed.error().text;
    if (!closed.empty()) services->free_connections();
    return std::nullopt;
  }

  /// Ends everything that the plugin has of others and that others have of it. A clause when
  /// something is left: then its code has to stay.
  std::optional<std::string> end_services() {
    services->draining = true;
    services->cancel_dials();
    if (services->connections != 0) {
      if (auto hangs = abort_all()) return hangs;
    }
    if (auto reason = interfaces->withdraw()) return reason;
    if (!services->dials_ended(std::chrono::steady_clock::now() + limit))
      return "a dial does not end";
    if (!loops_left()) return "a loop does not return from it";
    if (auto reason = end_instance()) return reason;
    services->phase = ServicePhase::Stopped;
    const auto left = services->leftovers(std::chrono::steady_clock::now() + limit);
    if (!left.empty()) return left + " left";
    if (!providers_left()) return "a callback from a provider, perhaps into it, does not return";
    return std::nullopt;
  }

  /// Who has told the end of its last call may still be in it; destroy() may have waited for that.
  [[nodiscard]] bool providers_left() const {
    return services->required.empty() ||
           (services->shared.callbacks.have_returned(std::chrono::steady_clock::now() + limit) &&
            loops_left());
  }

  /// Who tells the end of the last connection may still be in the plugin.
  [[nodiscard]] bool loops_left() const {
    return services->loops_left(std::chrono::steady_clock::now() + limit);
  }

  /// Or its clients would wait for answers that it cannot give any more.
  void sever_connections() {
    const auto open = services->connections.load();
    if (open == 0) return;
    services->sever_connections();
    force(
        "was given up with " + std::to_string(open) +
        (open == 1 ? " connection, which was closed" : " connections, which were closed"));
  }

  void force(const std::string& what) {
    log(SY_LOG_WARN, "generation " + std::to_string(generation) + ' ' + what);
    forced += (forced.empty() ? "" : ", ") + what;
  }

  /// A clause when it hangs: then its code has to stay.
  std::optional<std::string> abort_all() {
    services->draining = true;
    const auto aborted = plugin->abort_all();
    if (aborted) return std::nullopt;
    log(SY_LOG_ERROR, aborted.error().text);
    if (aborted.error().code != CallHung) return std::nullopt;
    return aborted.error().text;
  }

  /// From whatever it has reached to Unloaded or Retained; Failed stays Failed.
  void end() {
    if (!code || retained) return;
    if (!must_stay.empty()) return retain(must_stay);
    if (drains_in_process && !has_process())
      force("lost its process in its drain: " + code->isolated()->standing().last_end);
    if (services) {
      if (const auto reason = end_services()) return retain(*reason);
    }
    if (state != PluginState::Failed) state = PluginState::Stopped;
    interfaces.reset();
    plugin.reset();
    services.reset();
    if (code->isolated() == nullptr) renew_control_thread();
    if (const auto reason = code->unload(call)) return retain(*reason);
    code.reset();
    file.reset();
    if (state == PluginState::Failed) return;
    state = PluginState::Unloaded;
    log(SY_LOG_INFO, "unloaded generation=" + std::to_string(generation));
  }

  /// What plugins have made thread_local there ends with the thread. The loader keeps those whose
  /// destructors have not returned.
  void renew_control_thread() const {
    if (around.control.renew(limit)) return;
    log(SY_LOG_ERROR,
        "control thread left behind: what a plugin has made thread_local on it does not end "
        "limit=\"" +
            duration_text(limit) + "\" threads=" + std::to_string(around.control.given_up()));
  }

  /// Its code stays in memory, with whatever that may still reach; nobody calls it any more.
  void stay() {
    retained = true;
    if (services) {
      if (code->isolated() == nullptr) {
        services->give_up();
        sever_connections();
      } else {
        services->draining = true; // its process does, and what carries its TLS needs timers
      }
      interfaces->cut_off();
    }
    if (code) code->stay();
    if (file) file->keep();
  }

  /// stay(), and says why. A failure stays a failure.
  void retain(const std::string& reason) {
    stay();
    if (state == PluginState::Failed) {
      why += "; its code stays in memory: " + reason;
    } else {
      state = PluginState::Retained;
      why = "plugin " + config.name + ": its code stays in memory: " + reason;
    }
    log(SY_LOG_WARN, "retained reason=\"" + reason + '"');
  }
};

Instance::Instance(const PluginEnvironment& environment, PluginOrigin origin)
    : state_{std::make_unique<State>(environment, std::move(origin))} {}

Instance::~Instance() {
  stop();
}

void Instance::come_with(const Config& config) {
  state_->coming = std::make_shared<const Config>(config);
}

OrRefusal<void> Instance::verify() {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Found);
  const auto& host = s.around.config.host;
  if (host.plugin_dir.empty() && s.config.swapped.empty() && s.path != s.config.library) {
    return s.failed(refuse(NoPluginDir, s.config.name, {s.config.library, s.around.config.file}));
  }
  PluginSource source{s.config.name, s.path, s.origin.on_command ? "the command line" : s.place()};
  if (const auto& copy = s.origin.copy) {
    source.path = copy->path;
    source.signature = copy->signature;
  }
  auto staged = s.around.staging.stage(source);
  if (!staged) return s.failed(staged.error());
  if (auto signature = signature_of(source)) {
    staged->take_signature(*std::move(signature));
  } else if (!s.config.trusted_keys.empty()) {
    return s.failed(signature.error());
  }
  s.file.emplace(*std::move(staged));
  s.state = PluginState::Staged;

  const MappedFile copy{*s.file};
  if (copy.error() != 0) {
    const auto why = error_text(copy.error());
    s.file.reset();
    return s.failed(refuse(FileUnreadable, s.config.name, {s.path, why}));
  }
  const auto trusted = judge_trust(
      s.config.name,
      {s.path, copy.bytes(), s.file->sha256(), s.file->signature()},
      {s.config.sha256, s.place(), s.config.trusted_keys});
  s.lacks_key = !trusted && (trusted.error().code == SignatureWrong ||
                             trusted.error().code == SignatureMissing);
  auto verified = trusted ? verify_plugin(s.config.name, s.path, copy.bytes(), s.config.isolation)
                          : OrRefusal<VerifiedPlugin>{trusted.error()};
  if (verified) {
    if (auto refusal = s.not_isolated(verified->manifest)) verified = *std::move(refusal);
  }
  if (!verified) {
    s.file.reset();
    return s.failed(verified.error());
  }
  const auto named =
      s.file->name(verified->manifest.id, verified->manifest.version, s.origin.generation);
  if (!named) {
    return s.failed(refuse(
        StagingFailed, s.config.name, {s.path, s.around.staging.path(), named.error().message()}));
  }
  s.generation = *named;
  s.verified = *std::move(verified);
  s.state = PluginState::Verified;
  return {};
}

OrRefusal<void> Instance::probe() {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Verified);
  const auto probed = probe_plugin(
      {.plugin = s.config.name,
       .path = s.path,
       .staged = s.file->path(),
       .manifest = s.verified->manifest_text,
       .platform = s.verified->platform,
       .config = s.settings(),
       .config_place = s.place(),
       .unloads = s.config.isolation == Isolation::None},
      (s.coming ? *s.coming : s.around.config).limits.probe_timeout);
  if (!probed) {
    s.file.reset();
    return s.failed(probed.error());
  }
  s.state = PluginState::Probed;
  return {};
}

OrRefusal<void> Instance::rehearse(const AnswerProof& prove_answers) {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Probed);
  if (!s.around.isolate) return {};
  return s.or_end(host::rehearse(s.around, s.staged(), s.settings(), prove_answers));
}

OrRefusal<void> Instance::launch() {
  if (auto stands = stand_by(); !stands) return stands;
  if (auto active = activate(); !active) return active;
  return state_->or_end(publish());
}

OrRefusal<void> Instance::stand_by() {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Probed);
  auto done = s.load();
  if (done) done = s.init();
  if (done) done = s.plugin->start();
  if (done) s.state = PluginState::Started;
  return s.or_end(std::move(done));
}

OrRefusal<void> Instance::activate() {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Started);
  auto done = s.plugin->activate();
  if (done) done = s.interfaces->provide(s.verified->manifest.provides);
  return s.or_end(std::move(done));
}

OrRefusal<std::shared_ptr<const HandedOver>> Instance::quiesce(std::uint32_t version) {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Serving || s.state == PluginState::Started);
  auto handed = s.plugin->quiesce(version);
  if (handed) s.state = PluginState::Quiesced;
  return handed;
}

OrRefusal<void> Instance::take_over(const std::shared_ptr<const HandedOver>& state) {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Started);
  auto done = s.plugin->take_over(state);
  if (done) done = s.interfaces->provide(s.verified->manifest.provides);
  return s.or_end(std::move(done));
}

OrRefusal<void> Instance::go_on(const std::shared_ptr<const HandedOver>& state) {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Quiesced || s.state == PluginState::Serving);
  auto goes_on = state ? s.plugin->take_over(state) : s.plugin->activate();
  if (goes_on) s.state = PluginState::Warm;
  return goes_on;
}

const std::vector<std::string>& Instance::unbound() const noexcept {
  return state_->interfaces->unbound();
}

OrRefusal<void> Instance::take_registrations(const Instance* before) {
  const auto* had =
      before != nullptr && before->state_->interfaces ? &*before->state_->interfaces : nullptr;
  auto taken = state_->interfaces->take_registrations(had);
  if (!taken && taken.error().code == CallHung) state_->must_stay = taken.error().text;
  return taken;
}

void Instance::take_registrations_back(const Instance& from) {
  state_->interfaces->take_registrations_back(*from.state_->interfaces);
}

std::size_t Instance::calls() const {
  return state_->interfaces ? state_->interfaces->calls() : 0;
}

void Instance::end_calls_soon(std::uint32_t which) {
  if (calls() != 0) state_->interfaces->end_calls_soon(which);
}

void Instance::unbind_lasting() {
  state_->interfaces->unbind_lasting();
}

void Instance::take_share(std::uint32_t percent) {
  auto& s = *state_;
  BOOST_ASSERT(s.state == PluginState::Started);
  s.state = PluginState::Canary;
  s.share = percent;
  s.log(
      SY_LOG_INFO,
      "canary version=" + s.verified->manifest.version + " generation=" +
          std::to_string(s.generation) + " share=" + std::to_string(percent) + '%');
}

std::uint32_t Instance::share() const noexcept {
  return state_->state == PluginState::Canary ? state_->share : 0;
}

OrRefusal<void> Instance::publish() {
  const auto again = state_->state == PluginState::Warm;
  const auto published = publish_quietly();
  if (published) announce(again);
  return published;
}

OrRefusal<void> Instance::publish_quietly() {
  auto& s = *state_;
  BOOST_ASSERT(
      s.state == PluginState::Started || s.state == PluginState::Canary ||
      s.state == PluginState::Warm || s.state == PluginState::Quiesced);
  if (auto published = s.interfaces->publish(); !published) return published;
  s.state = PluginState::Serving;
  s.services->serves = true;
  return {};
}

void Instance::announce(bool again) const {
  const auto& s = *state_;
  const auto& manifest = s.verified->manifest;
  s.log(
      SY_LOG_INFO,
      (again ? "serving again id=" : "serving id=") + manifest.id + " version=" + manifest.version +
          " generation=" + std::to_string(s.generation) + " sha256=" + s.file->sha256());
}

void Instance::reclaim_leases() {
  BOOST_ASSERT(state_->state == PluginState::Serving);
  static_cast<void>(state_->interfaces->publish()); // its place was kept
}

void Instance::give_no_leases() {
  state_->interfaces->suspend();
}

void Instance::stand_aside() noexcept {
  BOOST_ASSERT(state_->state == PluginState::Serving || state_->state == PluginState::Quiesced);
  state_->services->serves = false;
  if (state_->state == PluginState::Serving) state_->state = PluginState::Warm;
}

bool Instance::lacks_key() const noexcept {
  return state_->lacks_key;
}

void Instance::take_signature(std::string signature) {
  state_->file->take_signature(std::move(signature));
}

void Instance::take_library(std::string path) {
  state_->path = std::move(path);
}

void Instance::fail(Refusal refusal) {
  if (state_->code) {
    static_cast<void>(state_->or_end(std::move(refusal)));
  } else {
    state_->file.reset();
    state_->failed(std::move(refusal));
  }
}

void Instance::give_up(const std::string& reason) {
  state_->retain(reason);
}

void Instance::drain(std::uint64_t deadline, std::function<void()> done) {
  auto& s = *state_;
  if (s.state == PluginState::Draining) return s.drain_end->tell(std::move(done));
  if (!has_clients(s.state) && s.state != PluginState::Started) return done();
  s.state = PluginState::Draining;
  s.drains_in_process = s.has_process();
  s.services->draining = true;
  s.services->cancel_dials();
  s.drain_end = std::make_shared<DrainEnd>();
  s.drain_end->tell(std::move(done));
  const auto begun = s.plugin->drain(deadline, s.drain_end);
  if (begun) return;
  s.log(SY_LOG_ERROR, begun.error().text);
  const auto end = s.drain_end;
  if (begun.error().code == CallHung) s.retain(begun.error().text);
  end->reach();
}

bool Instance::still_drains() const {
  return state_->state == PluginState::Draining && !state_->drain_end->reached();
}

void Instance::abort_all() {
  auto& s = *state_;
  if (!has_clients(s.state)) return;
  if (const auto hangs = s.abort_all()) s.retain(*hangs);
}

void Instance::cut_short(std::chrono::milliseconds limit) {
  state_->force("did not drain within " + duration_text(limit) + " and was cut");
  abort_all();
}

const std::string& Instance::forced() const noexcept {
  return state_->forced;
}

void Instance::stop() {
  state_->end();
}

OrRefusal<void> Instance::health() {
  BOOST_ASSERT(state_->plugin->instance() != nullptr && !state_->retained);
  return state_->plugin->health();
}

// Through the control thread, an isolated one would keep that for as long as its process likes.
void Instance::ask_for_health() {
  auto& s = *state_;
  if (s.state != PluginState::Serving) return;
  auto* const isolated = s.code->isolated();
  isolated != nullptr ? isolated->ask_for_health() : s.plugin->ask_for_health();
}

void Instance::hear_of_health() {
  auto& s = *state_;
  if (s.state != PluginState::Serving) return;
  const auto* const isolated = s.code->isolated();
  const auto well = isolated != nullptr ? isolated->last_health() : s.plugin->take_health();
  if (!well) return;
  const auto before = std::exchange(s.unwell, *well ? "" : well->error().text);
  if (before.empty() == s.unwell.empty()) return;
  *well ? s.log(SY_LOG_INFO, "well again") : s.log(SY_LOG_ERROR, "not well: " + s.unwell);
}

bool Instance::settle_health() {
  return !state_->plugin || !state_->plugin->health_overdue();
}

void Instance::mark_lost(std::string why) {
  state_->lost = true;
  state_->unwell = std::move(why);
}

std::string_view Instance::unwell() const noexcept {
  return state_->state == PluginState::Serving || state_->lost ? state_->unwell
                                                               : std::string_view{};
}

bool Instance::given_up() const noexcept {
  return state_->retained && state_->services != nullptr;
}

PluginState Instance::state() const noexcept {
  return state_->state;
}

const std::string& Instance::why() const noexcept {
  return state_->why;
}

bool Instance::code_stays() const noexcept {
  return state_->retained;
}

const PluginOrigin& Instance::origin() const noexcept {
  return state_->origin;
}

const std::string& Instance::name() const noexcept {
  return state_->config.name;
}

const std::string& Instance::library() const noexcept {
  return state_->path;
}

std::string Instance::staged() const {
  return state_->file ? state_->file->path() : std::string{};
}

std::string Instance::sha256() const {
  return state_->file ? state_->file->sha256() : std::string{};
}

std::string Instance::signature() const {
  return state_->file ? state_->file->signature() : std::string{};
}

std::string Instance::bytes_if_removed() const {
  return state_->file ? state_->file->bytes_if_removed() : std::string{};
}

std::uint32_t Instance::generation() const noexcept {
  return state_->generation;
}

const Manifest* Instance::manifest() const noexcept {
  return state_->verified ? &state_->verified->manifest : nullptr;
}

std::optional<IsolatedStanding> Instance::isolated() const {
  const auto* isolated = state_->code ? state_->code->isolated() : nullptr;
  if (isolated == nullptr) return std::nullopt;
  return isolated->standing();
}

ServedCode Instance::served() const noexcept {
  const auto& s = *state_;
  return {s.plugin->table(), s.plugin->instance(), s.verified->manifest, *s.services};
}

sy_instance* Instance::handle() const noexcept {
  return state_->plugin ? state_->plugin->instance() : nullptr;
}

InstanceServices& Instance::services() const noexcept {
  return *state_->services;
}

} // namespace switchyard::host
