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
    const auto [code, heard, lasted] = attempt;
    const auto left =
        heard && (code == kUnavailable || code == kUnknown || code == kFailedPrecondition);
    departures_ = lasted ? 0 : departures_ + (left ? 1 : 0);
    // A server that is down says nothing of the others, until all are, or eight.
    unreached_ = !heard && code == kUnavailable ? unreached_ + 1 : 0;
    if (unreached_ % std::min(addresses, 8U) != 0) return retry_delay(kFailedPrecondition, 1);
    // One that has lasted was a good one: whatever ended it is new. So was one that the peer has
    // taken and then left, as for a swap or another leader.
    if (lasted || (left && departures_ <= kDeparturesMax)) failures_ = followers_ = 0;
    // Nor does one that does not lead.
    if (code == kFailedPrecondition && ++asked_ % std::min(addresses, 8U) != 0)
      return retry_delay(code, 1);
    const auto delay = retry_delay(code, ++(code == kFailedPrecondition ? followers_ : failures_));
    // So a peer refuses that still has the stream of a leader who is lost, until its keepalive ends
    // that.
    return !heard && code == kUnknown ? std::min(delay, retry_delay(code, 2)) : delay;
  }

private:
  std::uint32_t departures_ = 0;
  std::uint32_t unreached_ = 0; ///< addresses in a row
  std::uint32_t asked_ = 0;     ///< servers that did not lead
  std::uint32_t followers_ =
      0; ///< rounds of them, apart from `failures_`: an election has dozens within a second
  std::uint32_t failures_ = 0;
};

} // namespace switchyard::peerstream
