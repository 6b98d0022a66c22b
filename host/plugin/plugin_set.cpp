#include <host/crash/sample.hpp>
#include <host/plugin/control_thread.hpp>
#include <host/plugin/order.hpp>
#include <host/plugin/plugin_set.hpp>
#include <host/plugin/staging.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <atomic>
#include <optional>
#include <span>

namespace switchyard::host {

namespace {

/// The generation that serves once what is under way has come to its end.
const Instance& next_of(const Generations& plugin) {
  return plugin.candidate() != nullptr ? *plugin.candidate() : plugin.serving();
}

/// False as well where either is null or has no manifest.
bool uses(const Instance* user, const Instance* provider, bool with_optional = true) {
  const auto* wants = user != nullptr ? user->manifest() : nullptr;
  const auto* gives = provider != nullptr ? provider->manifest() : nullptr;
  if (wants == nullptr || gives == nullptr) return false;
  return std::ranges::any_of(wants->requires_, [&](const auto& required) {
    return (with_optional || !required.optional) && provides(*gives, required.interface);
  });
}

/// Whether a generation of `user` requires what `provider` serves with.
bool needs(const Generations& user, const Generations& provider, bool with_optional) {
  bool found = false;
  user.each([&](const Instance& generation) {
    found |= uses(&generation, &provider.serving(), with_optional);
  });
  return found && &user != &provider;
}

/// The first interface that `user` requires and that, of `plugins`, only failed ones provide.
std::optional<Refusal> lost_provider(const Instance& user, const auto& plugins) {
  for (const auto& required : user.manifest()->requires_) {
    const Instance* provider = nullptr;
    for (const auto& plugin : plugins) {
      const auto& next = next_of(*plugin);
      if (next.manifest() == nullptr || !provides(*next.manifest(), required.interface)) continue;
      if (provider == nullptr || next.state() != PluginState::Failed) provider = &next;
    }
    if (required.optional || provider == nullptr || provider->state() != PluginState::Failed)
      continue;
    return refuse(RefusalCode::ProviderFailed, user.name(), {required.interface, provider->name()});
  }
  return std::nullopt;
}

/// The first interface that the candidate of `provider` lacks, and one of `plugins` requires of it.
std::optional<Refusal> dropped_interface(const Generations& provider, const auto& plugins) {
  if (!provider.in_use()) return std::nullopt;
  for (const auto& user : plugins) {
    if (user.get() == &provider || !user->in_use()) continue;
    for (const auto& required : user->serving().manifest()->requires_) {
      const auto& interface = required.interface;
      if (!required.optional && provides(*provider.serving().manifest(), interface) &&
          !provides(*provider.candidate()->manifest(), interface))
        return refuse(RefusalCode::InterfaceDropped, provider.name(), {interface, user->name()});
    }
  }
  return std::nullopt;
}

/// A plan among those that serve takes the provider of `user` for missing when it has failed.
Refusal corrected(const Refusal& refusal, const Instance& user, const auto& plugins) {
  if (refusal.code != RefusalCode::ProviderMissing) return refusal;
  return lost_provider(user, plugins).value_or(refusal);
}

} // namespace

struct PluginSet::State {
  State(const Config& all, Services& shared, const LoopServices& of_loops, Isolate in_process)
      : config{all},
        services{shared},
        trials{log_of_trials(shared.log), all.limits.control_timeout / 2},
        loops{of_loops},
        isolate{std::move(in_process)} {}

  /// What goes wrong there is the swap's to say, and no error of the plugin that serves.
  static PluginLog log_of_trials(const PluginLog& log) {
    return {
        [write = log.write](std::string_view plugin, sy_log_level level, std::string_view line) {
          write(plugin, std::min<sy_log_level>(level, SY_LOG_WARN), line);
        },
        log.enabled};
  }

  const Config& config;
  Services& services;
  Services trials;
  LoopServices loops;
  const Isolate isolate;

  std::optional<StagingDirectory> staging;
  ControlThread control{[this](pid_t thread) {
    if (const auto place = sample(thread))
      services.log.write(
          place->plugin.data(), SY_LOG_ERROR, "a call hangs in " + to_string(*place));
  }};
  std::vector<std::unique_ptr<Generations>> plugins;
  std::vector<std::unique_ptr<Generations>> joining; ///< of a configuration to come
  std::vector<std::unique_ptr<Generations>> parting; ///< of one that was
  std::vector<std::size_t> order;                    ///< in which they start
  std::shared_ptr<const Dispatch> dispatch = std::make_shared<const Dispatch>();
  std::vector<Refusal> refusals;

  [[nodiscard]] Instance& serving(std::size_t plugin) const { return plugins[plugin]->serving(); }

  [[nodiscard]] bool failed(std::size_t plugin) const {
    return serving(plugin).state() == PluginState::Failed;
  }

  void refused(std::size_t plugin, const Refusal& refusal) {
    if (!failed(plugin)) serving(plugin).fail(refusal);
    refusals.push_back(refusal);
  }

  [[nodiscard]] std::vector<const Manifest*> manifests() const {
    std::vector<const Manifest*> all;
    for (const auto& plugin : plugins)
      all.push_back(plugin->serving().manifest());
    return all;
  }

  /// The manifests of those that serve; null for the others.
  [[nodiscard]] std::vector<const Manifest*> manifests_in_use() const {
    std::vector<const Manifest*> all;
    for (const auto& plugin : plugins)
      all.push_back(plugin->in_use() ? plugin->serving().manifest() : nullptr);
    return all;
  }

  /// `manifests`, which are parallel to `plugins`, with that of the candidate of `plugin`.
  [[nodiscard]] std::vector<const Manifest*>
  with_candidate(std::vector<const Manifest*> manifests, const Generations& plugin) const {
    for (std::size_t at = 0; at < manifests.size(); ++at) {
      if (plugins[at].get() == &plugin) manifests[at] = plugin.candidate()->manifest();
    }
    return manifests;
  }

  [[nodiscard]] PluginEnvironment environment() {
    return {config, *staging, control, services, trials, loops, isolate};
  }

  void stage_at(OrRefusal<StagingDirectory> directory) {
    if (directory) {
      staging.emplace(*std::move(directory));
    } else {
      refusals.push_back(directory.error());
    }
  }

  /// Everything that can be judged without running a plugin in this process.
  void prepare() {
    if (!staging) return;
    for (const auto& plugin : config.plugins) {
      plugins.push_back(std::make_unique<Generations>(environment(), plugin, Arrival::WithServer));
      auto& instance = plugins.back()->serving();
      auto judged = instance.verify();
      if (judged) judged = instance.probe();
      if (!judged) refusals.push_back(judged.error());
    }
    route();
    plan();
  }

  void route() {
    auto known = manifests();
    for (std::size_t at = 0; at < known.size(); ++at) {
      if (failed(at)) known[at] = nullptr;
    }
    for (const auto& problem : make_routes(config, known).problems) {
      if (problem.plugin) {
        refused(*problem.plugin, problem.refusal);
      } else {
        refusals.push_back(problem.refusal);
      }
    }
  }

  void plan() {
    std::vector<bool> out;
    for (std::size_t at = 0; at < plugins.size(); ++at)
      out.push_back(failed(at));
    const auto known = manifests();
    auto planned = start_order(config, known, out);
    const auto unread = std::ranges::find(known, nullptr);
    for (auto& [plugin, refusal] : planned.problems) {
      if (refusal.code == RefusalCode::ProviderMissing && unread != known.end()) {
        const auto& name = plugins[static_cast<std::size_t>(unread - known.begin())]->name();
        refusal.text += ", unless it is one that was refused, as plugin " + name;
      }
      refused(plugin, refusal);
    }
    order = std::move(planned.start);
  }

  void launch() {
    for (const auto plugin : order) {
      if (const auto refusal = lost_provider(serving(plugin), plugins)) {
        refused(plugin, *refusal);
      } else if (const auto launched = serving(plugin).launch(); !launched) {
        refusals.push_back(launched.error());
        if (config.host.on_plugin_failure == OnPluginFailure::Exit) return;
      }
    }
    reroute();
  }

  void reroute() {
    const auto in_use = manifests_in_use();
    auto fresh = std::make_shared<Dispatch>();
    fresh->routes = make_routes(config, in_use).table;
    for (const auto& plugin : plugins) {
      if (const auto* canary = plugin->candidate(); canary != nullptr && canary->share() != 0)
        fresh->diversions.emplace_front(fresh->plugins.size(), *canary, canary->share());
      fresh->plugins.push_back(&plugin->serving());
    }
    dispatch = std::move(fresh);
    order = start_order(config, in_use, std::vector<bool>(in_use.size())).start;
  }

  /// The reverse of `order`, which knows only those that could start as they serve now; but no
  /// plugin before one of which any generation requires it, be that one removed and still draining.
  [[nodiscard]] std::vector<const Generations*> end_order() const {
    std::vector<const Generations*> all;
    for (const auto* others : {&joining, &parting}) {
      for (const auto& plugin : *others)
        all.push_back(plugin.get());
    }
    for (auto at = order.rbegin(); at != order.rend(); ++at)
      all.push_back(plugins[*at].get());
    for (const auto& plugin : plugins) {
      if (std::ranges::find(all, plugin.get()) == all.end()) all.push_back(plugin.get());
    }
    for (auto next = all.begin(); next != all.end(); ++next) {
      const auto first_unneeded = [&](bool with_optional) {
        return std::find_if(next, all.end(), [&](const Generations* provider) {
          return std::none_of(next, all.end(), [&](const Generations* user) {
            return needs(*user, *provider, with_optional);
          });
        });
      };
      auto free = first_unneeded(true);
      if (free == all.end()) free = first_unneeded(false); // a circle
      if (free != all.end()) std::rotate(next, free, free + 1);
    }
    return all;
  }

  void each(const std::function<void(Instance& generation)>& visit) const {
    for (const auto* plugin : end_order())
      plugin->each(visit);
  }

  void stop() {
    each([](Instance& generation) { generation.stop(); });
  }
};

/// Of a listener the sentence lists what there is, and so changes with any plugin.
bool is_same(const RouteProblem& one, const RouteProblem& other) {
  return one.plugin ? one.refusal == other.refusal : one.listener == other.listener;
}

template <class Problem>
bool is_same(const Problem& one, const Problem& other) {
  return one.refusal == other.refusal;
}

/// What is wrong in `after` and was not in `before`.
template <class Problem>
const Problem* added(const std::vector<Problem>& before, const std::vector<Problem>& after) {
  for (const auto& problem : after) {
    const auto known =
        std::ranges::any_of(before, [&](const auto& p) { return is_same(p, problem); });
    if (!known) return &problem;
  }
  return nullptr;
}

/// Refuses what is wrong with routes and requirements `after`, and was not `before`. The two differ
/// in one plugin.
OrRefusal<void> no_worse(
    const Config& config,
    std::span<const Manifest* const> before,
    std::span<const Manifest* const> after) {
  const auto routes = make_routes(config, before).problems;
  const auto changed = std::ranges::mismatch(before, after).in1 - before.begin();
  const auto next_routes = make_routes(config, after, static_cast<std::size_t>(changed)).problems;
  if (const auto* problem = added(routes, next_routes)) return problem->refusal;
  const std::vector<bool> none(before.size());
  const auto order = start_order(config, before, none).problems;
  const auto next_order = start_order(config, after, none).problems;
  if (const auto* problem = added(order, next_order)) return problem->refusal;
  return {};
}

/// By the generation that serves, by the one that is to follow it or by the one that may come back,
/// of either.
bool share_interfaces(const Generations& one, const Generations& other) {
  for (const auto* a : {&one.serving(), one.candidate(), one.warm()}) {
    for (const auto* b : {&other.serving(), other.candidate(), other.warm()}) {
      if (uses(a, b) || uses(b, a)) return true;
    }
  }
  return false;
}

PluginSet::PluginSet(
    const Config& config, Services& services, const LoopServices& loops, Isolate isolate)
    : state_{std::make_unique<State>(config, services, loops, std::move(isolate))} {}

PluginSet::~PluginSet() {
  stop();
}

std::vector<Refusal> PluginSet::start() {
  auto& s = *state_;
  s.stage_at(StagingDirectory::open(s.config.host.data_dir));
  s.prepare();
  const auto exits = s.config.host.on_plugin_failure == OnPluginFailure::Exit;
  if (!s.staging || (exits && !s.refusals.empty())) return s.refusals;
  s.launch();
  if (exits && !s.refusals.empty()) s.stop();
  return s.refusals;
}

std::vector<Refusal> PluginSet::judge() {
  auto& s = *state_;
  if (const auto judged = StagingDirectory::judge(s.config.host.data_dir); !judged)
    return {judged.error()};
  s.stage_at(StagingDirectory::temporary());
  s.prepare();
  return s.refusals;
}

const std::shared_ptr<const Dispatch>& PluginSet::dispatch() const noexcept {
  return state_->dispatch;
}

const std::vector<std::unique_ptr<Generations>>& PluginSet::plugins() const noexcept {
  return state_->plugins;
}

Generations* PluginSet::find(std::string_view name) const noexcept {
  const auto found = std::ranges::find(
      state_->plugins, name, [](const auto& plugin) -> std::string_view { return plugin->name(); });
  return found == state_->plugins.end() ? nullptr : found->get();
}

OrRefusal<void> PluginSet::fits(const Generations& plugin) const {
  const auto& s = *state_;
  if (auto dropped = dropped_interface(plugin, s.plugins)) return *std::move(dropped);
  const auto among = [&](const std::vector<const Manifest*>& before) {
    return no_worse(s.config, before, s.with_candidate(before, plugin));
  };
  if (const auto now = among(s.manifests_in_use()); !now)
    return corrected(now.error(), *plugin.candidate(), s.plugins);
  for (std::size_t at = 0; at < s.plugins.size(); ++at) {
    const auto* warm = s.plugins[at]->warm();
    if (warm == nullptr) continue;
    auto taken_back = s.manifests_in_use();
    taken_back[at] = warm->manifest();
    if (const auto then = among(taken_back); !then)
      return refuse(RefusalCode::InTheWayBack, plugin.name(), {warm->name(), then.error().text});
  }
  return {};
}

RouteTable PluginSet::routes_with_candidate(const Generations& plugin) const {
  const auto& s = *state_;
  return make_routes(s.config, s.with_candidate(s.manifests_in_use(), plugin)).table;
}

OrRefusal<PluginSet::Succession> PluginSet::fits(const Config& next) const {
  const auto& s = *state_;
  std::vector<Generations*> plugins;
  std::vector<const Manifest*> manifests;
  std::vector<bool> out;
  for (const auto& wanted : next.plugins) {
    auto* plugin = find(wanted.name);
    for (const auto& joined : s.joining) {
      if (joined->name() == wanted.name) plugin = joined.get();
    }
    BOOST_ASSERT(plugin != nullptr);
    const auto& judged = next_of(*plugin);
    out.push_back(judged.state() == PluginState::Failed);
    plugins.push_back(plugin);
    manifests.push_back(out.back() ? nullptr : judged.manifest());
  }

  Succession succession;
  auto routing = make_routes(next, manifests);
  for (const auto& problem : routing.problems) {
    if (problem.plugin) return problem.refusal;
  }
  succession.routes = std::move(routing.table);
  // A listener whose plugin was refused at the start is not the fault of what comes now.
  for (const auto& problem : routing.problems) {
    const auto& listener =
        *std::ranges::find(next.listeners, problem.listener, &ListenerConfig::name);
    const auto before =
        std::ranges::find(s.config.listeners, listener.protocol, &ListenerConfig::protocol);
    if (before == s.config.listeners.end() ||
        s.dispatch->routes.by_protocol(listener.protocol) != nullptr)
      return problem.refusal;
  }
  const auto planned = start_order(next, manifests, out);
  // Nor is a user whose provider has failed, while nothing changes of either.
  const auto in_use = s.manifests_in_use();
  const auto known = start_order(s.config, in_use, std::vector<bool>(in_use.size())).problems;
  const auto is_in_the_file = [&plugins](const RequiredInterface& required) {
    return required.optional || std::ranges::any_of(plugins, [&](const Generations* plugin) {
             const auto* manifest = next_of(*plugin).manifest();
             return manifest != nullptr && provides(*manifest, required.interface);
           });
  };
  for (const auto& problem : planned.problems) {
    const auto& user = *plugins[problem.plugin];
    if (user.candidate() != nullptr || added(known, {problem}) != nullptr ||
        !std::ranges::all_of(manifests[problem.plugin]->requires_, is_in_the_file))
      return corrected(problem.refusal, next_of(user), plugins);
  }
  for (const auto at : planned.start)
    succession.order.push_back(plugins[at]);
  return succession;
}

Generations& PluginSet::join(const PluginConfig& plugin) {
  auto& s = *state_;
  return *s.joining.emplace_back(
      std::make_unique<Generations>(s.environment(), plugin, Arrival::Newcomer));
}

void PluginSet::part(const Generations& joined) {
  auto& joining = state_->joining;
  const auto found = std::ranges::find(joining, &joined, [](const auto& one) { return one.get(); });
  BOOST_ASSERT(found != joining.end());
  if (joined.retained() != 0 || is_at_work(joined.serving().state()))
    state_->parting.push_back(std::move(*found));
  joining.erase(found);
}

void PluginSet::follow() {
  auto& s = *state_;
  std::vector<std::unique_ptr<Generations>> next;
  for (const auto& wanted : s.config.plugins) {
    for (auto* from : {&s.plugins, &s.joining}) {
      const auto found = std::ranges::find_if(
          *from, [&](const auto& plugin) { return plugin && plugin->name() == wanted.name; });
      if (found == from->end()) continue;
      next.push_back(std::move(*found));
      next.back()->configure(wanted);
      break;
    }
  }
  BOOST_ASSERT(next.size() == s.config.plugins.size());
  for (auto& plugin : s.plugins) {
    if (plugin) s.parting.push_back(std::move(plugin));
  }
  s.plugins = std::move(next);
  s.joining.clear();
  reroute();
}

const std::vector<std::unique_ptr<Generations>>& PluginSet::parting() const noexcept {
  return state_->parting;
}

const std::vector<std::unique_ptr<Generations>>& PluginSet::joining() const noexcept {
  return state_->joining;
}

void PluginSet::sweep() {
  std::erase_if(state_->parting, [](const auto& plugin) {
    bool gone = true;
    plugin->each([&](const Instance& generation) {
      using enum PluginState;
      const auto state = generation.state();
      gone &= !generation.code_stays() && (state == Unloaded || state == Failed);
    });
    return gone;
  });
}

void PluginSet::reroute() {
  state_->reroute();
}

std::vector<const Generations*> PluginSet::related(const Generations& plugin) const {
  std::vector<const Generations*> found{&plugin};
  for (std::size_t at = 0; at < found.size(); ++at) {
    for (const auto& other : state_->plugins) {
      if (std::ranges::find(found, other.get()) != found.end()) continue;
      if (share_interfaces(*found[at], *other)) found.push_back(other.get());
    }
  }
  found.erase(found.begin());
  return found;
}

void PluginSet::drain(std::uint64_t deadline, std::function<void()> done) {
  struct Draining {
    explicit Draining(std::function<void()> told) : done{std::move(told)} {}

    std::atomic<std::size_t> left{1}; ///< the one that stands for this function
    std::function<void()> done;

    void one_less() {
      if (left.fetch_sub(1) == 1) done();
    }
  };

  const auto draining = std::make_shared<Draining>(std::move(done));
  state_->each([&](Instance& generation) {
    ++draining->left;
    generation.drain(deadline, [draining] { draining->one_less(); });
  });
  draining->one_less();
}

void PluginSet::cut_short(std::chrono::milliseconds limit) {
  state_->each([limit](Instance& generation) {
    if (generation.still_drains()) return generation.cut_short(limit);
    generation.abort_all();
  });
}

void PluginSet::stop() {
  state_->stop();
}

std::vector<std::string> check_plugins(const Config& config) {
  Services services{
      {[](std::string_view, sy_log_level, std::string_view) {}, [](sy_log_level) { return false; }},
      std::chrono::milliseconds{0}};
  PluginSet set{config, services, {}};
  std::vector<std::string> sentences;
  for (auto& refusal : set.judge())
    sentences.push_back(std::move(refusal.text));
  return sentences;
}

} // namespace switchyard::host
