#include <host/config/rules.hpp>
#include <host/isolate/stand_in.hpp>
#include <host/listen/endpoint.hpp>
#include <host/loop/processors.hpp>
#include <host/serve/give_to_plugin.hpp>
#include <host/serve/host_metrics.hpp>
#include <host/serve/loop_service.hpp>
#include <host/serve/plugin_log.hpp>
#include <host/serve/serve.hpp>
#include <host/serve/server.hpp>
#include <host/serve/totals.hpp>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <thread>
#include <utility>

namespace switchyard::host {

namespace net = boost::asio;

namespace {

// Bounds what the last connections of the accept queue may take before the drain begins.
constexpr int kLastRounds = 1'000;

// How long a client that has connected may take for its first byte when the server is replaced, or
// for the rest of its handshake when it ends, and how often that is looked at.
constexpr std::chrono::milliseconds kFirstWordsMax{1'000};
constexpr std::chrono::milliseconds kFirstWordsPoll{2};

// Descriptors of a loop without connections: its reactor's, and an Acceptor's for each listener.
constexpr std::uint64_t kLoopDescriptors = 4;
constexpr std::uint64_t kAcceptorDescriptors = 2;

std::uint32_t loops_wanted(const Config& config) {
  return config.host.loops != 0 ? config.host.loops : allowed_processors();
}

/// No more than leave half of the descriptors to connections.
std::uint32_t loop_count(const Config& config) {
  Acceptor::allow_most_descriptors();
  const auto each = kLoopDescriptors + kAcceptorDescriptors * config.listeners.size();
  return static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(Acceptor::descriptors() / 2 / each, 1, loops_wanted(config)));
}

/// How many connections the descriptor limit allows, with a reserve for everything else.
std::uint32_t connection_cap(const Config& config) {
  Acceptor::allow_most_descriptors();
  const auto allowed = Acceptor::descriptors();
  const auto wanted = config.limits.connections;
  return static_cast<std::uint32_t>(
      wanted == 0 ? std::min<std::uint64_t>(allowed, UINT32_MAX)
                  : std::min<std::uint64_t>(wanted, allowed));
}

std::string fewer_than_wanted(const char* key, std::uint32_t has, std::uint32_t wanted) {
  return std::string{key} + " is " + std::to_string(has) + " and not " + std::to_string(wanted) +
         ": more descriptors are not allowed (LimitNOFILE, ulimit -n)";
}

std::vector<std::string> alpn_of(const RouteTable& routes) {
  std::vector<std::string> names;
  for (const auto& route : routes.all()) {
    if (route.alpn) names.push_back(*route.alpn);
  }
  return names;
}

TlsContexts::Listeners listener_tls(const Config& config, const RouteTable& routes) {
  TlsContexts::Listeners listeners;
  for (const auto& listener : config.listeners) {
    auto& tls = listeners.emplace_back();
    if (!listener.tls) continue;
    tls.emplace().verify_incoming = listener.verify_incoming;
    if (listener.verify_incoming) tls->names_of.emplace();
    const auto* route = routes.by_protocol(listener.protocol);
    if (route == nullptr) continue; // its plugin was refused
    if (route->listener_alpn) tls->alpn.push_back(*route->listener_alpn);
    if (route->alpn) tls->alpn.push_back(*route->alpn);
    // A plugin's name lets clients in by that plugin's rule: not where they would only reach
    // others. And what the server port has too is for servers.
    if (listener.verify_incoming && !route->tag && !route->alpn) tls->names_of = route->reached;
  }
  return listeners;
}

bool dials_tls(const Config& config) {
  return config.tls && config.tls->verify_outgoing;
}

/// `prepared` with the certificates of `config` for these routes; else a sentence.
boost::system::result<Server::Prepared, std::string> with_tls(
    Server::Prepared prepared,
    const Config& config,
    const RouteTable& routes,
    const ServerNames& names) {
  prepared.config = std::make_shared<const Config>(config);
  prepared.alpn = alpn_of(routes);
  prepared.listener_tls = listener_tls(config, routes);
  auto tls = TlsContexts::load(
      config.tls ? &*config.tls : nullptr, prepared.alpn, prepared.listener_tls, &names);
  if (!tls) {
    const auto line = config.tls ? ":" + std::to_string(config.tls->place.line) : std::string{};
    return config.file + line + ": " + tls.error();
  }
  prepared.tls = *std::move(tls);
  return prepared;
}

/// Empties and closes the listeners of `loop` that `next` does not have. On the loop, which may
/// still be about to call them.
void leave_listeners(LoopStages& loop, const Listening& next) {
  std::vector<std::shared_ptr<Acceptor>> gone;
  for (const auto& acceptor : loop.acceptors) {
    bool stays = false;
    for (std::size_t i = 0; i < next.size(); ++i)
      stays |= next.at(i, loop.loop.index()) == acceptor;
    if (stays) continue;
    acceptor->drain_and_close();
    gone.push_back(acceptor);
  }
  if (!gone.empty()) net::post(loop.loop.executor(), [gone = std::move(gone)] {});
}

} // namespace

Server::Server(Config config, Log& log, Inherited inherited)
    : config_{std::move(config)},
      log_{log},
      inherited_{std::move(inherited)},
      limit_{connection_cap(config_), config_.limits.connections_per_client},
      loop_service_{make_loop_service(loop_count(config_))},
      services_{make_plugin_log(log), config_.limits.control_timeout / 2, &server_names_} {
  in_use_.config = std::make_shared<const Config>(config_);
  for (std::uint32_t i = 0; i < loop_service_.count; ++i) {
    loops_.push_back(std::make_unique<LoopStages>(i, in_use_.config, log.component("route")));
    watch_.add(loops_.back()->loop.executor());
  }
}

Server::~Server() {
  if (plugins_) shut_down_now();
}

std::vector<std::string> Server::start() {
  const auto warn_if_fewer = [&](const char* key, std::uint32_t has, std::uint32_t wanted) {
    if (has < wanted) log_.component("listen")->warn("{}", fewer_than_wanted(key, has, wanted));
  };
  warn_if_fewer("limits.connections", connection_cap(config_), config_.limits.connections);
  warn_if_fewer("host.loops", loop_service_.count, loops_wanted(config_));
  for (const auto& doubt : doubts(config_))
    log_.component("listen")->warn("{}", doubt);
  auto problems = inherited_.without_listener(config_);
  if (!problems.empty()) return problems;
  auto prepared = prepare(config_, {}); // the names of ALPN come with the plugins
  if (!prepared) return prepared.error();

  if (const auto untrusted = prepared->tls->untrusted(std::time(nullptr)); !untrusted.empty())
    log_.component("tls")->warn("{}", untrusted);
  server_names_.reserve(
      [tls = prepared->tls](const std::string& name) { return tls->covers(name); });
  for (const auto& stages : loops_) {
    stages->tls = prepared->tls;
    stages->dispatch = &dispatch_;
    try {
      stages->loop.start();
    } catch (const std::system_error& refused) {
      return {std::string{"no thread for a loop (TasksMax, ulimit -u): "} + refused.what()};
    }
  }
  std::vector<ConnectionOwner*> owners;
  for (const auto& stages : loops_)
    owners.push_back(&stages->connections);
  const auto anew = [this](Connection& connection) {
    return give_anew(connection, dispatch_.current());
  };
  plugins_.emplace(
      config_,
      services_,
      loop_services(loop_service_, loops_),
      make_isolate({config_, std::move(owners), anew}));
  const auto refusals = plugins_->start();
  for (const auto& refusal : refusals)
    problems.push_back(refusal.text);
  const auto none = plugins_->plugins().empty(); // no place for their copies
  if (!problems.empty() && (none || config_.host.on_plugin_failure == OnPluginFailure::Exit))
    return problems;
  for (const auto& problem : problems)
    log_.component("plugin")->error(problem);

  auto with_routes =
      with_tls(*std::move(prepared), config_, plugins_->dispatch()->routes, server_names_);
  if (!with_routes) return {with_routes.error()};
  if (auto problem = follow(*std::move(with_routes))) return {*problem};
  started_ = std::chrono::steady_clock::now();
  ready_ = true;
  return {};
}

void Server::judge_certificate(
    const Config& next,
    const TlsContexts& tls,
    std::vector<std::string>& problems,
    std::vector<std::string>& warnings) const {
  for (const auto& [name, plugin] : server_names_.all()) { // it could not start again
    if (!tls.covers(name) || std::ranges::count(next.plugins, plugin, &PluginConfig::name) == 0)
      continue;
    problems.push_back(
        next.at(next.tls->place) + ": tls.certificate: is one for " + name + ", a name of plugin " +
        plugin + ": leave that name to one of the two");
  }
  const auto now = std::time(nullptr);
  if (!tls.outdated(now).empty()) {
    // One that is outdated already is not to keep anybody from changing something else.
    auto& where = in_use_.tls->outdated(now).empty() ? problems : warnings;
    where.push_back(next.at(next.tls->place) + ": " + tls.outdated(now));
  }
  if (const auto untrusted = tls.untrusted(now); !untrusted.empty()) {
    // It would cut a server off from its cluster, and only when a connection is next made.
    auto& where = dials_tls(config_) && in_use_.tls->untrusted(now).empty() ? problems : warnings;
    where.push_back(next.at(next.tls->place) + ": " + untrusted);
  }
}

std::vector<std::string> Server::judge(
    const Config& next, const RouteTable& routes, std::vector<std::string>& warnings) const {
  auto problems = Listening::judge(next, in_use_.listening, inherited_);
  for (auto& problem : inherited_.without_listener(next)) // the next start would refuse it
    problems.push_back(std::move(problem));
  const auto wanted = next.limits.connections;
  if (const auto cap = connection_cap(next); cap < wanted && wanted != config_.limits.connections)
    warnings.push_back(fewer_than_wanted("limits.connections", cap, wanted));
  const auto made = with_tls({}, next, routes, server_names_);
  if (!made) {
    problems.push_back(made.error());
    return problems;
  }
  judge_certificate(next, *made->tls, problems, warnings);
  const auto verifies = [](const Config& of) { return of.tls && of.tls->verify_incoming; };
  for (const auto& name : in_use_.tls->names()) {
    if (made->tls->covers(name)) continue;
    warnings.push_back(
        "tls.certificate is no longer one for " + name +
        ": who expects that name will refuse this server");
  }
  if (dials_tls(next) && !dials_tls(config_)) {
    warnings.emplace_back(
        "tls.verify_outgoing holds for new connections; those that are open stay in clear until "
        "the plugin that has dialled them is swapped (\"switchyard plugin swap NAME\": raft, "
        "then netrpc), and an isolated plugin dials in clear until it is");
    if (!verifies(next))
      warnings.emplace_back(
          "without tls.verify_incoming no server is asked for its certificate, and raft refuses "
          "who shows none: in a cluster, first set its verify_incoming_name = false on every "
          "server");
  }
  const auto stricter = [&](bool verified, bool is_to) {
    return is_to && (!verified || !made->tls->trusts_all_of(*in_use_.tls));
  };
  const auto of_listener = [&](const ListenerConfig& before, const ListenerConfig& after) {
    return same_sockets(before, after) && stricter(before.verify_incoming, after.verify_incoming);
  };
  if (stricter(verifies(config_), verifies(next)) ||
      std::ranges::find_first_of(config_.listeners, next.listeners, of_listener) !=
          config_.listeners.end()) {
    warnings.emplace_back(
        "who is refused from now on, by verify_incoming or tls.ca, keeps the connections that "
        "are open, also over a swap: to end them, restart the server");
  }
  return problems;
}

boost::system::result<Server::Prepared, std::vector<std::string>>
Server::prepare(const Config& next, const RouteTable& routes) const {
  std::vector<Loop*> loops;
  for (const auto& stages : loops_)
    loops.push_back(&stages->loop);
  auto listening = Listening::bind(next, loops, in_use_.listening, inherited_);
  auto prepared = with_tls({}, next, routes, server_names_);
  std::vector<std::string> problems;
  if (!listening) problems = listening.error();
  if (!prepared) problems.push_back(prepared.error());
  std::vector<std::string> told; // by judge(), but the files may be others, and plugins have come
  if (prepared && in_use_.tls) judge_certificate(next, *prepared->tls, problems, told);
  if (!problems.empty()) return problems;
  prepared->listening = *std::move(listening);
  return *std::move(prepared);
}

std::optional<std::string> Server::follow_plugins() {
  const auto& routes = plugins_->dispatch()->routes;
  auto prepared = in_use_;
  prepared.alpn = alpn_of(routes);
  prepared.listener_tls = listener_tls(config_, routes);
  // What the files of [tls] hold by now, only a reload judges.
  if (prepared.alpn != in_use_.alpn || prepared.listener_tls != in_use_.listener_tls)
    prepared.tls = in_use_.tls->offering(prepared.alpn, prepared.listener_tls);
  return follow(std::move(prepared));
}

std::optional<std::string> Server::follow(Prepared prepared) {
  const auto before = std::exchange(in_use_, std::move(prepared));
  const auto& now = in_use_;
  server_names_.reserve([tls = now.tls](const std::string& name) { return tls->covers(name); });
  std::vector<std::string_view> names;
  for (const auto& listener : now.config->listeners)
    names.push_back(*names_used_.insert(listener.name).first);
  limit_.set(connection_cap(config_), config_.limits.connections_per_client);

  switch_routes();
  const auto stuck = on_each_loop([this, now, before = before.config, names](LoopStages& loop) {
    if (now.config != before) leave_listeners(loop, now.listening);
    loop.config = now.config;
    loop.tls = now.tls;
    loop.listener_names = names;
    give_held(loop);
    if (now.config == before) return;
    loop.openings.set_limit(now.config->limits.handshake_timeout);
    loop.loop.set_spin(now.config->limits.spin);
    start_accepting(loop, now.listening);
  });
  if (!stuck) dispatch_.settled();
  const auto log = log_.component("listen");
  for (std::size_t i = 0; i < now.listening.size(); ++i) {
    if (now.listening.fresh(i))
      log->info("listening name={} address={}", names[i], now.listening.address(i));
  }
  in_use_.listening.settle();
  return stuck;
}

std::optional<std::string> Server::give_trial(
    const ServedCode& plugin,
    std::uint32_t protocol,
    FileDescriptor socket,
    std::chrono::milliseconds limit) {
  const auto loop = watch_.first_to_turn(Loop::Clock::now() + limit);
  if (!loop) return to_string(watch_.describe(0, limit));
  host::give_trial(*loops_[*loop], std::move(socket), protocol, plugin);
  return std::nullopt;
}

std::optional<std::string> Server::blocked_by(const Instance& plugin) const {
  const auto stuck = watch_.blocked_by(
      plugin.services().plugin.c_str(), plugin.generation(), config_.limits.control_timeout);
  if (!stuck) return std::nullopt;
  return to_string(*stuck);
}

std::optional<std::string> Server::stuck_loop() const {
  const auto stuck = watch_.stuck();
  if (stuck.empty()) return std::nullopt;
  return to_string(stuck.front());
}

void Server::start_accepting(LoopStages& loop, const Listening& listening) {
  loop.acceptors.clear();
  for (std::size_t i = 0; i < listening.size(); ++i) {
    const auto& acceptor = loop.acceptors.emplace_back(listening.at(i, loop.loop.index()));
    if (!listening.fresh(i)) continue;
    acceptor->start(
        [this, &loop, of = acceptor.get()](Accepted taken) { serve(taken, *of, loop, limit_); },
        [&loop](const LoopStages::Peer& peer) {
          loop.refuse(
              CloseReason::AtCapacity, peer, "no descriptor is left (LimitNOFILE, ulimit -n)");
        });
  }
}

std::optional<std::string> Server::on_each_loop(LoopTask task) {
  const auto shared = std::make_shared<const LoopTask>(std::move(task)); // a late loop still has it
  std::vector<std::future<void>> ends;
  for (const auto& stages : loops_) {
    const auto end = std::make_shared<std::promise<void>>();
    ends.push_back(end->get_future());
    net::post(stages->loop.executor(), [shared, end, &loop = *stages] {
      (*shared)(loop);
      end->set_value();
    });
  }
  const auto deadline = Loop::Clock::now() + config_.limits.control_timeout;
  for (std::uint32_t i = 0; i < ends.size(); ++i) {
    if (ends[i].wait_until(deadline) == std::future_status::timeout)
      return to_string(watch_.describe(i, config_.limits.control_timeout));
  }
  return std::nullopt;
}

void Server::on_each_loop_or_exit(LoopTask task) {
  const auto stuck = on_each_loop(std::move(task));
  if (!stuck) return;
  // Its thread cannot be ended from outside, and what it holds cannot be taken away: the kernel
  // can.
  log_.component("listen")->critical("{}; exiting at once", *stuck);
  std::fflush(nullptr);
  std::_Exit(EXIT_FAILURE);
}

std::uint64_t Server::connections_open() const {
  return totals(loops_).open;
}

void Server::begin_drain(std::function<void()> done) {
  log_.component("listen")->info("draining connections={}", connections_open());
  ready_ = false;
  on_each_loop_or_exit([](LoopStages& loop) {
    for (const auto& acceptor : loop.acceptors)
      acceptor->drain_and_close();
  });
  serve_what_has_spoken();
  wait_for_first_words();
  const auto deadline = Loop::Clock::now() + config_.limits.drain_timeout;
  plugins_->drain(static_cast<std::uint64_t>(deadline.time_since_epoch().count()), std::move(done));
}

void Server::cut_short() {
  log_.component("listen")->warn("drain cut short connections={}", connections_open());
  plugins_->cut_short(config_.limits.drain_timeout);
}

Server::End Server::finish() {
  return plugins_ ? shut_down_now() : End::Clean;
}

/// Who has begun with TLS is heard, if it speaks soon. So is whoever has connected, when that would
/// have waited for the next server, were it not that this one was quick.
void Server::wait_for_first_words() {
  const auto deadline = Loop::Clock::now() + std::min<Loop::Clock::duration>(
                                                 kFirstWordsMax, config_.limits.handshake_timeout);
  const bool everybody = in_use_.listening.outlives();
  std::atomic<bool> silent{true};
  while (silent && Loop::Clock::now() < deadline) {
    silent = false;
    on_each_loop_or_exit([&silent, everybody](LoopStages& loop) {
      if (everybody ? !loop.openings.empty() : loop.openings.any_under_tls()) silent = true;
    });
    if (silent) std::this_thread::sleep_for(kFirstWordsPoll);
  }
}

void Server::serve_what_has_spoken() {
  // Each round lets the loops read what was ready before it.
  std::atomic<bool> spoken{true};
  for (int round = 0; spoken && round < kLastRounds; ++round) {
    spoken = false;
    on_each_loop_or_exit([&spoken](LoopStages& loop) {
      if (loop.openings.any_readable()) spoken = true;
    });
  }
}

Server::End Server::shut_down_now() {
  on_each_loop_or_exit([](LoopStages& loop) {
    for (const auto& acceptor : loop.acceptors)
      acceptor->drain_and_close();
    loop.openings.expire_all();
  });
  dispatch_.set(std::make_shared<const Dispatch>()); // what it led to is about to go
  on_each_loop_or_exit([](LoopStages&) {});
  plugins_->stop();
  const auto retained = [](const auto& plugin) { return plugin->retained() != 0; };
  const auto code_left = std::ranges::any_of(plugins_->plugins(), retained) ||
                         std::ranges::any_of(plugins_->parting(), retained);
  on_each_loop_or_exit([](LoopStages& loop) { loop.connections.close_all(CloseReason::Drained); });
  for (const auto& stages : loops_)
    stages->loop.stop();
  plugins_.reset();
  return code_left ? End::CodeLeft : End::Clean;
}

void Server::look_at_certificate() {
  auto outdated = in_use_.tls->outdated(std::time(nullptr));
  if (!outdated.empty() && outdated != outdated_)
    log_.component("tls")->warn("clients will refuse this server why=\"{}\"", outdated);
  outdated_ = std::move(outdated);
}

std::string Server::metrics() const {
  std::size_t retained = 0;
  for (const auto* some : {&plugins_->plugins(), &plugins_->parting()}) {
    for (const auto& plugin : *some)
      retained += plugin->retained();
  }
  const auto failed = std::ranges::count_if(plugins_->plugins(), [](const auto& plugin) {
    return plugin->serving().state() == PluginState::Failed;
  });
  const Trouble trouble{
      watch_.stuck().size(),
      count_unwell(*plugins_),
      static_cast<std::size_t>(failed),
      retained,
      services_.leaked_connections,
      services_.leaked_timers,
      log_.lost(),
      in_use_.tls->end(std::time(nullptr))};
  return host_metrics(config_, loops_, in_use_.listening, trouble) + services_.metrics.text();
}

} // namespace switchyard::host
