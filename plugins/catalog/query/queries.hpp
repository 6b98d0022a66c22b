#pragma once

#include <switchyard/workers.hpp>

#include <plugins/catalog/metrics.hpp>
#include <plugins/catalog/query/call.hpp>
#include <plugins/catalog/query/herds.hpp>
#include <plugins/catalog/query/watches.hpp>
#include <plugins/catalog/store/while_open.hpp>
#include <proto/consul/groups.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <unordered_map>
#include <vector>

namespace switchyard::catalog {

/// Answers reads from the state here, some of them only once there is something new. Any thread.
class Queries {
public:
  /// The state as it is now; null while it is not open.
  using State = std::function<std::shared_ptr<const Snapshot>()>;

  /// Takes a call that finds no state, or no time; `blocks`: it would wait for something new.
  using Hold = std::function<void(CallPointer, bool blocks)>;

  /// Which answers a caller is to be given now, by their index.
  struct Due {
    std::uint64_t seen = 0; ///< the index that it has; 0: it takes any answer
    bool of_former = false; ///< perhaps of a state that was replaced, whose indexes were higher

    [[nodiscard]] bool operator()(std::uint64_t index) const noexcept {
      return seen == 0 || index > seen || (of_former && index < seen);
    }
  };

  /// Makes the answer at one state: says what it was made of in `interest`, returns its index, and
  /// appends it to `out` if that is `due`, after it has let go of `state`. Throws Refusal.
  using Evaluate = std::function<std::uint64_t(
      WhileOpen& state, Interest& interest, Due due, std::vector<std::byte>& out)>;

  /// `watch_workers` evaluate the queries that block, `query_workers` the others. All outlive this.
  Queries(
      State state,
      Hold hold,
      Watches& watches,
      Workers& query_workers,
      Workers& watch_workers,
      const Metrics& metrics)
      : state_{std::move(state)},
        hold_{std::move(hold)},
        watches_{watches},
        query_workers_{query_workers},
        watch_workers_{watch_workers},
        metrics_{metrics} {}

  /// Answers `call`, at once or when an answer is Due after options.min_query_index, or
  /// the time is over. Evaluates on this thread first, or on one of the workers; InHerd: there, and
  /// once for all that wait with the same request, for the answer depends on nothing else.
  enum class First : std::uint8_t { Here, Worker, InHerd };
  void begin(CallPointer call, const consul::QueryOptions& options, First first, Evaluate evaluate);

  /// `call` may begin later: a cancel() until then counts.
  void announce(const CallPointer& call);

  /// The caller has gone or the server drains: answers with what is there.
  void cancel(const sy_netrpc_call* call);

  /// As cancel, of those that want a leader's answer.
  void cancel_unless_stale();

  /// As cancel, of every one; those that are left at `until`, or still being read, go to Hold.
  void cancel_all(Workers::Clock::time_point until);

  /// Once there is no state: every one goes to Hold, unless its answer is being written. Waits for
  /// none, and answers none.
  void leave_all();

private:
  struct Query;
  using QueryPointer = std::shared_ptr<Query>;

  /// What Evaluate has made.
  struct Evaluation {
    std::uint64_t replacements; ///< of the state, before it was read
    std::uint64_t read_at;      ///< the index of the state
    std::uint64_t index = 0;    ///< that of the answer
    Interest interest{};
    std::vector<std::byte> body{}; ///< empty when it was not wanted
  };

  using HerdPointer = std::shared_ptr<Herds<Evaluation>::Herd>;

  [[nodiscard]] std::vector<QueryPointer> waiting();
  [[nodiscard]] HerdPointer join(const Query& query);
  void post(const QueryPointer& query, bool last);
  void run(const QueryPointer& query, bool last, const HerdPointer& herd = nullptr);
  void end_when_free(const QueryPointer& query);
  void leave(Query& query);
  void finish(Query& query);
  static std::chrono::nanoseconds limit_of(const consul::QueryOptions& options);

  const State state_;
  const Hold hold_;
  Watches& watches_;
  Workers& query_workers_;
  Workers& watch_workers_;
  const Metrics& metrics_;
  Herds<Evaluation> herds_;
  std::mutex mutex_;
  std::unordered_map<const sy_netrpc_call*, QueryPointer> waiting_;
  std::unordered_map<const sy_netrpc_call*, std::weak_ptr<Call>> announced_;
  std::size_t announced_max_ = 0; ///< from here on those that are over are left out
};

} // namespace switchyard::catalog
