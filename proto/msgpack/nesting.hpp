#pragma once

#include <proto/msgpack/error.hpp>
#include <proto/msgpack/head.hpp>
#include <proto/msgpack/limits.hpp>

#include <boost/assert.hpp>

#include <array>
#include <optional>

namespace switchyard::msgpack {

/// Follows an object through its heads, without a payload and without recursion: how deep we are,
/// how many bytes the object takes at least, and whether it is over.
class Nesting {
public:
  explicit Nesting(const Limits& limits) noexcept
      : bytes_max_{limits.bytes_max}, depth_max_{limits.depth_max} {
    BOOST_ASSERT(depth_max_ <= kDepthMax);
  }

  /// Counts the object that `head` begins, and its payload; a head after a complete object begins
  /// the next. Returns Error::Reserved, TooDeep or TooLarge, and is then of no further use.
  [[nodiscard]] std::optional<Error> enter(const Head& head) noexcept;

  /// True between whole objects: before the first head and after the last.
  [[nodiscard]] bool complete() const noexcept { return outstanding_ == 0; }

  /// Bytes up to the next head, counted from the start of the object.
  [[nodiscard]] std::uint64_t position() const noexcept { return position_; }

  /// Bytes the object takes at least, by what has been declared so far. Never above bytes_max.
  [[nodiscard]] std::uint64_t size_min() const noexcept { return position_ + outstanding_; }

private:
  std::uint32_t bytes_max_;
  std::uint64_t position_ = 0;
  std::uint64_t outstanding_ = 0; ///< objects declared and not yet begun; each is at least one byte
  std::uint32_t depth_max_;
  std::uint32_t depth_ = 0;
  std::array<std::uint32_t, kDepthMax> left_; ///< [0, depth_): elements still to come at that level
};

inline std::optional<Error> Nesting::enter(const Head& head) noexcept {
  if (complete()) position_ = 0;
  const bool nested = depth_ != 0;
  std::uint64_t inside = 0;
  position_ += head.size;
  switch (head.kind) {
  case Kind::Reserved: return Error::Reserved;
  case Kind::String:
  case Kind::Binary:
  case Kind::Extension: position_ += head.number; break;
  case Kind::Array: inside = head.number; break;
  case Kind::Map: inside = 2 * head.number; break;
  default: break; // the head is all there is
  }

  // Nothing overflows: a payload and what is inside are below 2^33, and the sum so far below 2^32.
  outstanding_ = outstanding_ - (nested ? 1 : 0) + inside;
  if (position_ > bytes_max_ || outstanding_ > bytes_max_ - position_) return Error::TooLarge;

  if (nested) --left_[depth_ - 1];
  if (inside != 0) {
    if (depth_ == depth_max_) return Error::TooDeep;
    left_[depth_++] = static_cast<std::uint32_t>(inside);
    return std::nullopt;
  }
  while (depth_ != 0 && left_[depth_ - 1] == 0)
    --depth_;
  return std::nullopt;
}

} // namespace switchyard::msgpack
