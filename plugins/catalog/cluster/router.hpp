#pragma once

#include <switchyard/interfaces.hpp>
#include <switchyard/netrpc/client.h>
#include <switchyard/outstanding.hpp>
#include <switchyard/raft/consensus.hpp>
#include <switchyard/workers.hpp>

#include <plugins/catalog/cluster/leadership.hpp>
#include <plugins/catalog/metrics.hpp>
#include <plugins/catalog/query/call.hpp>

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace switchyard::catalog {

/// How a request wants to be answered.
struct Terms {
  std::string datacenter;
  bool read = true;
  bool stale = false;                  ///< any server may answer it
  std::chrono::nanoseconds patience{}; ///< how long another server may take
  bool own = false;                    ///< only this server answers it, whoever leads
  bool blocks = false;                 ///< a read that waits for a change
};

/// Takes a call to the server that answers it: this one, or the leader. Source: Consul 1.8.7's
/// order of decisions. Any thread.
class Router {
public:
  /// Answers a call at this server.
  using Here = std::function<void(CallPointer)>;

  /// All outlive this.
  Router(
      const Host& host,
      std::string datacenter,
      std::string server_name,
      std::chrono::nanoseconds hold,
      const RaftConsensus& raft,
      const Leadership& leadership,
      std::function<bool()> is_blank,
      Workers& workers,
      Outstanding& outstanding,
      const Metrics& metrics);

  /// Whether this server answers such a call now.
  [[nodiscard]] bool is_here(const Terms& terms) const;

  /// Decides now, on this thread; `here` may be called inside.
  void route(CallPointer call, Terms terms, Here here);

  /// As raft knows it now: it tells of a new leader behind what it is applying, and two servers
  /// that went by that could send each other the same calls. Empty: nobody leads, or this server,
  /// soon.
  [[nodiscard]] std::string other_leader() const;

  /// The workers run. A catalog that a reload adds is called before that, and may never come to it.
  void begin_to_hold() noexcept { holds_ = true; }

  /// It drains, and netrpc may send nothing any more: clients are to ask elsewhere, at once.
  void hold_no_more() noexcept { holds_ = false; }

  [[nodiscard]] bool holds() const noexcept { return holds_; }

  /// The call could not be answered here, as another server leads or none: decides again soon, for
  /// as long as calls are held.
  void again(CallPointer call, Terms terms, Here here);

  /// The same for a call about this server that raft has no answer to now: it is being swapped.
  void again_here(CallPointer call, Here here) {
    again(std::move(call), {.datacenter = {}, .own = true}, std::move(here));
  }

  /// Decides now about all that are held: there is a leader.
  void resume();

  /// Reads that wait at any other server than the leader ask again, and writes soon fail: one that
  /// has lost the lead may be frozen, and its connection takes up to a minute to tell.
  void follow();

  /// A call that waits for another server is to end soon: a read whose caller is still there asks
  /// once more, for what there is now. Writes end by themselves.
  void cancel(const sy_netrpc_call* call);

  /// All of them end now, without an answer. For good.
  void cancel_all();

private:
  struct Forward;

  [[nodiscard]] bool is_local(const Terms& terms) const;
  void forward(CallPointer call, Terms terms, Here here, const std::string& address);
  Workers::Task decision(CallPointer call, Terms terms, Here here);
  std::vector<Workers::Task> take_held();
  static void answered(void* context, sy_status status, sy_string error, sy_bytes reply);

  const std::string datacenter_;
  const std::string server_name_; ///< that a leader shows under TLS
  const std::chrono::nanoseconds hold_;
  const RaftConsensus& raft_;
  const Leadership& leadership_;
  const std::function<bool()> is_blank_; ///< as Server::is_blank()
  Workers& workers_;
  Outstanding& outstanding_;
  const Metrics& metrics_;
  const InterfaceHandle<sy_netrpc_client> client_;
  std::mutex mutex_;

  struct Forwarded {
    sy_netrpc_invocation* invocation;
    bool waits; ///< a read that has not been hurried
    bool read;
    std::string address;
    bool cancelled = false;
    bool recalled = false; ///< by follow(); a read is to wait on
    /// Since when follow() knows that another server leads.
    std::optional<Call::Clock::time_point> deposed{};
  };

  std::map<const sy_netrpc_call*, Forwarded> forwarded_;
  std::atomic<bool> holds_ = false;
  std::atomic<bool> ended_ = false;
  std::mutex held_mutex_; ///< after mutex_
  std::vector<Workers::Task> held_;
};

} // namespace switchyard::catalog
