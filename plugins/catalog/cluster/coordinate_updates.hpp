#pragma once

#include <switchyard/workers.hpp>

#include <proto/consul/coordinate.hpp>

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace switchyard::catalog {

/// Coordinates that nodes have told the leader, until they go into the log a few seconds later,
/// many at once: the last one of a node counts. Source: Consul 1.8.7's numbers. Any thread.
class CoordinateUpdates {
public:
  static constexpr std::chrono::seconds kPeriod{5};
  static constexpr std::size_t kBatch = 128;
  static constexpr std::size_t kMax = 5 * kBatch; ///< in one period; what comes above is dropped

  /// Proposes up to kBatch of them. On one of the threads of `workers`, or in pass().
  using Propose = std::function<void(const std::vector<consul::Coordinate>&)>;

  /// `workers` outlives this.
  CoordinateUpdates(Workers& workers, Propose propose)
      : workers_{workers}, propose_{std::move(propose)} {}

  void add(consul::Coordinate coordinate) {
    const std::lock_guard lock{mutex_};
    std::pair key{coordinate.node, coordinate.segment};
    if (waiting_.size() >= kMax && !waiting_.contains(key)) return;
    if (waiting_.empty()) {
      alarm_ = workers_.at(Workers::Clock::now() + kPeriod, [this] { pass(); });
    }
    waiting_.insert_or_assign(std::move(key), std::move(coordinate));
  }

  /// Drops what waits.
  void stop() {
    const std::lock_guard lock{mutex_};
    workers_.cancel(alarm_);
    waiting_.clear();
  }

  /// Proposes what waits, now.
  void pass() {
    std::map<std::pair<std::string, std::string>, consul::Coordinate> all;
    {
      const std::lock_guard lock{mutex_};
      workers_.cancel(alarm_);
      all.swap(waiting_);
    }
    std::vector<consul::Coordinate> batch;
    for (auto& [_, coordinate] : all) {
      batch.push_back(std::move(coordinate));
      if (batch.size() < kBatch) continue;
      propose_(batch);
      batch.clear();
    }
    if (!batch.empty()) propose_(batch);
  }

private:
  Workers& workers_;
  const Propose propose_;
  std::mutex mutex_;
  Workers::Alarm alarm_;
  std::map<std::pair<std::string, std::string>, consul::Coordinate> waiting_;
};

} // namespace switchyard::catalog
