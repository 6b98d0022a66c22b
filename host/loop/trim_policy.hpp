#pragma once

#include <boost/assert.hpp>

#include <algorithm>
#include <cstddef>

namespace switchyard::host {

/// Decides when it is worth giving freed memory back to the system: once half of the connections of
/// a peak have gone, and they were many or memory was taken meanwhile, so that the work is in
/// proportion to what came and went. Pure.
class TrimPolicy {
public:
  void opened() noexcept { peak_ = std::max(peak_, ++open_); }

  void ended() noexcept {
    BOOST_ASSERT(open_ > 0);
    --open_;
  }

  [[nodiscard]] std::size_t open() const noexcept { return open_; }

  /// Half of the peak has gone: due() is worth asking.
  [[nodiscard]] bool ebbed() const noexcept { return open_ < peak_ && open_ <= peak_ / 2; }

  /// `taken`: bytes that have become resident since it was done last.
  [[nodiscard]] bool due(std::size_t taken) const noexcept {
    return ebbed() &&
           (peak_ - open_ >= kWorthwhile || taken >= kWorthwhileBytes || open_ < holders_);
  }

  /// It was done: the peak counts from here. What was `taken` may be with those that are still
  /// open.
  void trimmed(std::size_t taken) noexcept {
    if (taken >= kWorthwhileBytes || holders_ > 0) holders_ = open_;
    peak_ = open_;
  }

  static constexpr std::size_t kWorthwhile =
      16; // 32 KiB of silent connections, but of TLS half a MiB
  static constexpr std::size_t kWorthwhileBytes = 1 << 20;

private:
  std::size_t open_ = 0;
  std::size_t peak_ = 0;
  std::size_t holders_ = 0; ///< open at the last time, and one of them may have taken much
};

} // namespace switchyard::host
