#pragma once

#include "chance.hpp"
#include "checker.hpp"

#include <algorithm>
#include <memory>
#include <vector>

namespace switchyard::raft::simulation {

using Nanoseconds = std::int64_t;

inline constexpr Nanoseconds kMicrosecond = 1'000;
inline constexpr Nanoseconds kMillisecond = 1'000'000;
inline constexpr Nanoseconds kSecond = 1'000'000'000;

/// Time, chance, what is going to happen, and the judge. Things that happen at the same time happen
/// in the order in which they were arranged, so that a seed decides everything.
class World {
public:
  explicit World(std::uint64_t seed) : chance{seed} {}

  [[nodiscard]] Nanoseconds now() const noexcept { return now_; }

  template <class What>
  void after(Nanoseconds delay, What what) {
    struct Own final : Happening {
      explicit Own(What&& given) : what{std::move(given)} {}

      void happen() override { what(); }

      What what;
    };

    events_.push_back({now_ + delay, ++arranged_, std::make_unique<Own>(std::move(what))});
    std::push_heap(events_.begin(), events_.end());
  }

  /// Lets everything happen up to `end`.
  void run_until(Nanoseconds end) {
    while (!events_.empty() && events_.front().time <= end) {
      std::pop_heap(events_.begin(), events_.end());
      const auto event = std::move(events_.back());
      events_.pop_back();
      now_ = event.time;
      event.what->happen();
    }
    now_ = end;
  }

  /// Mixes what happens into trace().
  void note(std::uint64_t what) noexcept {
    for (const auto value : {what, static_cast<std::uint64_t>(now_)}) {
      trace_ = (trace_ ^ value) * 1099511628211;
    }
  }

  [[nodiscard]] std::uint64_t trace() const noexcept { return trace_; }

  Chance chance;
  Checker checker;

private:
  /// In place of a std::function, which is slow to move about in a heap.
  struct Happening {
    virtual ~Happening() = default;
    virtual void happen() = 0;
  };

  struct Event {
    Nanoseconds time;
    std::uint64_t order;
    std::unique_ptr<Happening> what;

    bool operator<(const Event& other) const noexcept {
      return time != other.time ? time > other.time : order > other.order;
    }
  };

  std::vector<Event> events_; ///< a heap, the next one on top
  Nanoseconds now_ = 0;
  std::uint64_t arranged_ = 0;
  std::uint64_t trace_ = 14695981039346656037U;
};

} // namespace switchyard::raft::simulation
