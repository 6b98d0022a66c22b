#pragma once

#include <proto/peerstream/status.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace switchyard::peerstream {

/// How long whoever dials waits after the `failures`th attempt in a row, from 1, that ended with
/// `code`: hardly when the server did not lead, for the next one may.
[[nodiscard]] constexpr std::chrono::milliseconds
retry_delay(std::int32_t code, std::uint32_t failures) noexcept {
  constexpr std::uint32_t kQuick = 5; // attempts that follow at once
  constexpr std::chrono::milliseconds kShort{8};
  constexpr std::chrono::milliseconds kShortMax{8192};
  if (code == kResourceExhausted) return kShortMax;
  if (code == kFailedPrecondition) {
    const auto doublings = std::min(failures - std::min(failures, kQuick), 10U);
    return kShort * (1U << doublings);
  }
  return std::chrono::seconds{1U << std::min(failures, 6U)};
}

/// The attempts of one who dials the servers of a peer in turn.
class Retries {
public:
  struct Attempt {
    std::int32_t code = kOk; ///< with which it has ended
    bool heard = false;      ///< the peer has spoken on it
    bool lasted = false;     ///< for longer than from one heartbeat to the next
  };

  /// How long to wait before the next of `addresses`, which is at least 1.
  [[nodiscard]] constexpr std::chrono::milliseconds
  after(const Attempt& attempt, std::uint32_t addresses) noexcept {
    constexpr std::uint32_t kDeparturesMax = 8; // more are no upgrade: what it is told may fail it
    constexpr std::uint32_t kRefusalsMax = 7;
    const auto [code, heard, lasted] = attempt;
    const auto left =
        heard && (code == kUnavailable || code == kUnknown || code == kFailedPrecondition);
    departures_ = lasted ? 0 : departures_ + (left ? 1 : 0);
    // A server that is down says nothing of the others, until all are, or eight.
    unreached_ = !heard && code == kUnavailable ? unreached_ + 1 : 0;
    if (unreached_ % std::min(addresses, 8U) != 0) return retry_delay(kFailedPrecondition, 1);
    // One that has lasted was a good one: whatever ended it is new. So was one that the peer has
    // taken and then left, as for a swap or another leader.
    const auto comes_back = left && departures_ <= kDeparturesMax;
    if (lasted || comes_back) failures_ = followers_ = refusals_ = 0;
    // Whatever the code: a send may have failed before the peer's status was read.
    if (comes_back) return retry_delay(kFailedPrecondition, 1);
    // Nor does one that does not lead.
    if (code == kFailedPrecondition && ++asked_ % std::min(addresses, 8U) != 0)
      return retry_delay(code, 1);
    // So a peer refuses that still has the stream before: for a moment after a swap here, and that
    // of a leader who is lost until its keepalive ends it. 62 ms, and twice as long up to 4 s.
    if (!heard && code == kUnknown) {
      refusals_ = std::min(refusals_ + 1, kRefusalsMax);
      return retry_delay(code, 2) / (1U << (kRefusalsMax - refusals_));
    }
    // Of a busy stream that is left, too, the status may not have been read.
    if (left || code == kFailedPrecondition) return retry_delay(kFailedPrecondition, ++followers_);
    return retry_delay(code, ++failures_);
  }

private:
  std::uint32_t departures_ = 0;
  std::uint32_t unreached_ = 0; ///< addresses in a row
  std::uint32_t asked_ = 0;     ///< servers that did not lead
  std::uint32_t followers_ =
      0; ///< rounds of them, apart from `failures_`: an election has dozens within a second
  std::uint32_t refusals_ = 0; ///< for a stream that is there
  std::uint32_t failures_ = 0;
};

} // namespace switchyard::peerstream
