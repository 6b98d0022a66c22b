#pragma once

#include <cstdint>
#include <limits>

namespace switchyard::consul {

/// A float as an int64 the way Go converts it on amd64.
[[nodiscard]] constexpr std::int64_t truncated(double number) noexcept {
  constexpr double kLimit = 0x1p63;
  return number >= -kLimit && number < kLimit ? static_cast<std::int64_t>(number)
                                              : std::numeric_limits<std::int64_t>::min();
}

} // namespace switchyard::consul
