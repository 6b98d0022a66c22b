#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <mutex>

namespace switchyard::grpc {

/// How far compressed messages may grow. gzip makes a thousand bytes of one, and on a thread that
/// all calls need: a few MiB from anybody would keep it for a minute. What a message grows beyond
/// kFreeRatio therefore comes out of one token bucket. Any thread.
class InflationBudget {
public:
  /// Texts and protobuf stay below it, and are never refused.
  static constexpr std::uint64_t kFreeRatio = 32;
  static constexpr std::uint64_t kBytesPerMillisecond = 32U << 10;

  /// `burst`: bytes that are there at once.
  explicit InflationBudget(std::uint64_t burst) noexcept : burst_{burst} {}

  /// The most bytes that a message of `size` may become at `now`.
  [[nodiscard]] std::uint64_t most(std::uint64_t size, std::chrono::nanoseconds now) {
    const std::lock_guard lock{mutex_};
    const auto passed = std::chrono::floor<std::chrono::milliseconds>(now - filled_);
    if (passed.count() > 0) {
      filled_ += passed;
      const auto come = static_cast<std::uint64_t>(passed.count()) * kBytesPerMillisecond;
      spent_ -= std::min(spent_, come);
    }
    return size * kFreeRatio + burst_ - std::min(burst_, spent_);
  }

  /// One of `size` has been inflated to `inflated` bytes, whether or not it was taken then.
  void spend(std::uint64_t size, std::uint64_t inflated) {
    if (inflated <= size * kFreeRatio) return;
    const std::lock_guard lock{mutex_};
    spent_ += inflated - size * kFreeRatio;
  }

private:
  const std::uint64_t burst_;
  std::mutex mutex_;
  std::uint64_t spent_ = 0;            ///< above burst_ when threads were promised the same
  std::chrono::nanoseconds filled_{0}; ///< up to when
};

} // namespace switchyard::grpc
