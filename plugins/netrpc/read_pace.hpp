#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace switchyard::netrpc {

/// Decides how soon a session is read again. To answer each of a hundred callers as soon as it has
/// asked takes a read, a write and a wake of the peer a call; these callers wait for each other far
/// longer than it takes to let a few requests gather. So a session is paced while many streams are
/// busy in it, and never for those that only exist or wait. Pure: never reads a clock.
class ReadPace {
public:
  using Duration = std::chrono::nanoseconds;

  /// What a stream keeps, so that it counts once in a period.
  using Mark = std::uint32_t;

  /// The read that is going on has brought something for the stream that keeps `mark`; `deferred`:
  /// a call whose endpoint answers later.
  void heard(Mark& mark, bool deferred) noexcept {
    if (std::exchange(mark, period_) == period_) return;
    ++heard_;
    if (deferred) ++deferred_;
  }

  /// A read has taken all that was there at `now`, with `open` streams. How long until the next; 0:
  /// when anything comes.
  [[nodiscard]] Duration after_read(Duration now, std::uint32_t open) noexcept {
    if (const auto passed = now - begun_; passed >= kPeriod) {
      busy_ = passed < 2 * kPeriod ? heard_ : 0;
      longest_ = 2 * deferred_ > heard_ ? kLongestDeferred : kLongest;
      heard_ = deferred_ = 0;
      begun_ = now;
      ++period_;
    }
    const auto callers = std::min(busy_, open); // one may take a new stream for each call
    return callers < kMany ? Duration::zero() : std::min(callers * kForEach, longest_);
  }

private:
  static constexpr Duration kPeriod = std::chrono::milliseconds{8};
  static constexpr std::uint32_t kMany = 12;
  // About what the cheapest call costs here: no caller waits longer than behind all the others.
  static constexpr Duration kForEach = std::chrono::microseconds{4};
  static constexpr Duration kLongest = std::chrono::microseconds{200};
  // Each read of such calls wakes another thread, and for writes makes the disk sync once more.
  static constexpr Duration kLongestDeferred = std::chrono::microseconds{600};

  Duration begun_{};
  Mark period_ = 1;
  std::uint32_t heard_ = 0;    ///< streams, in this period
  std::uint32_t deferred_ = 0; ///< of them
  std::uint32_t busy_ = 0;     ///< in the one before
  Duration longest_ = kLongest;
};

} // namespace switchyard::netrpc
