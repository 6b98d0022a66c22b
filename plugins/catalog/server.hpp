#pragma once

#include <switchyard/raft/consensus.hpp>

#include <plugins/catalog/cluster/coordinate_updates.hpp>
#include <plugins/catalog/cluster/held_calls.hpp>
#include <plugins/catalog/cluster/leadership.hpp>
#include <plugins/catalog/cluster/peers.hpp>
#include <plugins/catalog/cluster/router.hpp>
#include <plugins/catalog/cluster/session_timers.hpp>
#include <plugins/catalog/cluster/tombstone_timer.hpp>
#include <plugins/catalog/config.hpp>
#include <plugins/catalog/interface/observers.hpp>
#include <plugins/catalog/machine/command.hpp>
#include <plugins/catalog/machine/machine.hpp>
#include <plugins/catalog/metrics.hpp>
#include <plugins/catalog/query/queries.hpp>
#include <plugins/catalog/store/while_open.hpp>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace switchyard::catalog {

/// What endpoints work with. Any thread, except where it says control.
class Server {
public:
  Server(const Host& host, Config config);

  /// Opens the state and lets raft apply to it. Throws Failure. [control]
  void open();

  /// Closes the state, so that another version can open it, or this one again. Calls that come, and
  /// commands that raft has, wait for that. [control]
  void let_go();

  /// Answers every blocking query now.
  void answer_who_waits();

  /// Ends everything. Throws Failure when raft does not answer what it was given. [control]
  void close();

  /// Proposes `command`, whose first byte is its type, and ends `call` with what it comes to:
  /// `finish` is told the Result that is not refused, and answers. `terms` and `here` say how it
  /// goes on when this server leads no more.
  using Finish = std::function<void(Call& call, std::string_view answer)>;
  void propose(
      const CallPointer& call,
      std::vector<std::byte> command,
      Terms terms,
      Router::Here here,
      Finish finish);

  /// Proposes `command` for another plugin. `done` is told as by RaftConsensus::propose, with the
  /// answer of the state machine; SY_REFUSED: it said no, in the words of the error. Throws Failure
  /// for what no state machine could apply, and nothing has happened.
  sy_status
  propose(std::vector<std::byte> command, std::chrono::nanoseconds timeout, RaftOutcome::Done done);

  /// This server leads, and an archive has taken the place of its state.
  void restored();

  /// True while this server has applied nothing, and cannot tell that there is nothing: a new one
  /// hears of its leader long before a snapshot has come.
  [[nodiscard]] bool is_blank() const;

  /// True when a server of the cluster is a Consul 1.8: a command that it does not know ends it.
  /// Such a server has an agent, which gives its node metadata; one of ours has none.
  /// Nothing while this plugin or raft is being swapped.
  [[nodiscard]] std::optional<bool> has_consul_servers() const;

  /// The agent of that node has said something itself: a check that says it is lost passes again,
  /// where nothing but its calls tells of agents.
  void found_alive(const std::string& node);

  /// Takes a server out of the cluster's configuration and ends `call` with what that comes to.
  void remove_peer(const CallPointer& call, const std::string& id, Terms terms, Router::Here here);

  /// The state is not stale once `then` is called; else the call goes to who can say so.
  void verify(const CallPointer& call, Terms terms, Router::Here here, Router::Here then);

  /// Null while it is not open.
  [[nodiscard]] std::shared_ptr<Machine> machine() const;

  /// Shows the state to `look`, which may read for long. False when it is not open, or was closed
  /// meanwhile: what `look` has made is to be dropped then. Throws what that throws otherwise.
  [[nodiscard]] bool read(const std::function<void(const WhileOpen&)>& look) const;

  [[nodiscard]] const Host& host() const noexcept { return host_; }

  [[nodiscard]] const Config& config() const noexcept { return config_; }

  [[nodiscard]] const Metrics& metrics() const noexcept { return metrics_; }

  [[nodiscard]] const Leadership& leadership() const noexcept { return leadership_; }

  [[nodiscard]] Leadership& leadership() noexcept { return leadership_; }

  [[nodiscard]] const RaftConsensus& raft() const noexcept { return raft_; }

  /// Of the node that a server of the cluster is: as the catalog has it by its id, else that id.
  [[nodiscard]] std::string name_of(const std::string& id) const;

  [[nodiscard]] Peers& peers() noexcept { return peers_; }

  [[nodiscard]] const RemoteCalls& remote() const noexcept { return remote_; }

  [[nodiscard]] Router& router() noexcept { return router_; }

  [[nodiscard]] HeldCalls& held_calls() noexcept { return held_calls_; }

  [[nodiscard]] Queries& queries() noexcept { return queries_; }

  [[nodiscard]] LockDelays& lock_delays() noexcept { return lock_delays_; }

  [[nodiscard]] Watches& watches() noexcept { return watches_; }

  [[nodiscard]] SessionTimers& session_timers() noexcept { return session_timers_; }

  [[nodiscard]] CoordinateUpdates& coordinate_updates() noexcept { return coordinate_updates_; }

  [[nodiscard]] Observers& observers() noexcept { return observers_; }

  /// For what is short. A new leader catches up and held calls go on by these, so no long read may
  /// stand before them.
  [[nodiscard]] Workers& workers() noexcept { return workers_; }

  /// For what may read long.
  [[nodiscard]] Workers& query_workers() noexcept { return query_workers_; }

  /// For blocking queries and subscriptions, of which one write may wake thousands.
  [[nodiscard]] Workers& watch_workers() noexcept { return watch_workers_; }

  /// For DNS, which anybody may ask, and whose one question may read thousands of instances.
  [[nodiscard]] Workers& name_worker() noexcept { return name_worker_; }

private:
  void look_for_successor(Workers::Clock::time_point until);
  void led(const sy_raft_leadership& leadership);
  void begin_to_lead();
  void look_after_sessions(std::chrono::seconds after);
  void configure_autopilot();
  void take_charge_of(const Snapshot& state);
  void record_datacenter(const Snapshot& state);
  void register_peer(const consul::ServerHealth& peer);
  void deregister_others(const std::vector<std::string>& peers);
  void expire(const std::string& session);
  void reap_tombstones(std::uint64_t index);
  void propose(std::vector<std::byte> command);

  const Host host_;
  const Config config_;
  const Metrics metrics_{host_};
  const RaftConsensus raft_;
  Leadership leadership_{raft_};
  Watches watches_;
  LockDelays lock_delays_;
  Workers workers_;
  Workers query_workers_;
  Workers watch_workers_;
  Workers name_worker_;
  Workers observer_worker_; ///< runs the code of other plugins, which no query is to wait for
  ClosingStates closing_states_{workers_};
  Outstanding outstanding_;
  SessionTimers session_timers_;
  CoordinateUpdates coordinate_updates_;
  TombstoneTimer tombstone_timer_;
  const RemoteCalls remote_;
  Peers peers_;
  Router router_;
  HeldCalls held_calls_;
  Queries queries_;
  Observers observers_;
  mutable std::mutex mutex_;
  std::shared_ptr<Machine> machine_;
  std::unique_ptr<RaftMachine<Machine>> registered_;
  bool leads_ = false;     ///< told by raft, one thing after the other
  std::uint64_t term_ = 0; ///< in which it began to
  std::atomic<bool> closing_ = false;
  std::atomic<bool> looks_after_sessions_ = false;
  std::atomic<std::uint64_t> current_in_ = 0; ///< the term whose leader has applied all before it
};

} // namespace switchyard::catalog
