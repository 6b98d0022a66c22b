#pragma once

#include <switchyard/raft/consensus.hpp>
#include <switchyard/workers.hpp>

#include <plugins/catalog/cluster/remote_calls.hpp>
#include <proto/consul/server.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace switchyard::catalog {

/// The Consul whose calls are answered, which is what clients are told that servers are.
inline constexpr std::string_view kConsulVersion = "1.8.7";

/// The servers of the cluster as their leader sees them: every two seconds it asks each how far its
/// log is. Any thread.
class Peers {
public:
  static constexpr std::chrono::seconds kPeriod{2};

  /// By what servers are judged.
  using Criteria = std::function<consul::AutopilotConfig()>;

  /// Told of each that has answered, after every period.
  using Answered = std::function<void(const consul::ServerHealth& peer)>;

  /// Told the ids of all that there are, every period; not while raft says none, or not this one.
  using Listed = std::function<void(const std::vector<std::string>& ids)>;

  /// All outlive this.
  Peers(
      const RaftConsensus& raft,
      Workers& workers,
      const RemoteCalls& remote,
      Criteria criteria,
      Answered answered,
      Listed listed)
      : raft_{raft},
        workers_{workers},
        remote_{remote},
        criteria_{std::move(criteria)},
        answered_{std::move(answered)},
        listed_{std::move(listed)} {}

  /// This server leads from now on.
  void start();

  /// Forgets what it has seen of their health.
  void stop();

  /// What the last period has shown.
  [[nodiscard]] consul::OperatorHealthReply health() const;

  /// Whether that means anything yet: all have answered or failed since start(), or have had a
  /// period for it.
  [[nodiscard]] bool has_looked() const;

  /// The ids of those that have last answered as no server of ours does.
  [[nodiscard]] std::set<std::string> consuls() const;

  /// The version before this one had `id` among its consuls().
  void inherit_consul(std::string_view id);

private:
  struct Leader {
    std::uint64_t term = 0;
    std::uint64_t last_index = 0;
  };

  void ask_all();
  void ask(const consul::ServerHealth& peer, const Leader& leader);
  void note(
      consul::ServerHealth peer,
      const Leader& leader,
      const std::optional<consul::ServerStats>& stats);

  const RaftConsensus& raft_;
  Workers& workers_;
  const RemoteCalls& remote_;
  const Criteria criteria_;
  const Answered answered_;
  const Listed listed_;
  mutable std::mutex mutex_;
  bool leads_ = false;
  Workers::Clock::time_point started_;
  Workers::Alarm next_;
  std::map<std::string, consul::ServerHealth> seen_; ///< by id
  std::set<std::string> consuls_;                    ///< their ids, also from an earlier term
};

} // namespace switchyard::catalog
