#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

namespace switchyard::http2 {

/// Bytes of a connection's window at first, and of a stream's unless SETTINGS say otherwise.
/// Source: RFC 9113 §6.9.2.
inline constexpr std::uint32_t kInitialWindow = 65'535;

/// A flow-control window, as its difference to the initial size: SETTINGS change that for all
/// streams at once.
class Window {
public:
  /// The receiver has granted `bytes`; below 0 the sender has used them. One that overflows is the
  /// sender's to refuse.
  void change(std::int64_t bytes) noexcept {
    difference_ = static_cast<std::int32_t>(
        std::clamp<std::int64_t>(difference_ + bytes, INT32_MIN, INT32_MAX));
    if (bytes < 0) was_shut_ = false;
  }

  /// True when it has stalled: it has no room, had none at the last look, and nothing was sent
  /// since.
  [[nodiscard]] bool look(std::uint32_t initial) noexcept {
    const bool shut = std::int64_t{initial} + difference_ <= 0;
    return std::exchange(was_shut_, shut) && shut;
  }

private:
  std::int32_t difference_ = 0;
  bool was_shut_ = false;
};

} // namespace switchyard::http2
