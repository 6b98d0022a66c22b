#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace switchyard::host {

/// Decides whether a loop is in a rush of new connections. Each takes several short turns; a loop
/// that pushes another thread off its processor for every one of them, or polls in between, slows
/// down those who serve the connections. So in a rush it does neither, and its turns grow longer.
/// Pure: told what happened, never reads a clock.
class RushPolicy {
public:
  using Duration = std::chrono::nanoseconds;

  /// A turn has ended at `now` and accepted `connections`. Whether there is a rush.
  [[nodiscard]] bool after_turn(Duration now, std::uint32_t connections) noexcept {
    empty_at_ = std::min(std::max(empty_at_, now) + connections * kEach, now + kBucket * kEach);
    return empty_at_ - now > kBucket / 2 * kEach;
  }

private:
  // A leaky bucket, in a rush while more than half full: 250 a second run out of it.
  static constexpr Duration kEach = std::chrono::milliseconds{4};
  static constexpr int kBucket = 32; // connections

  Duration empty_at_{};
};

} // namespace switchyard::host
