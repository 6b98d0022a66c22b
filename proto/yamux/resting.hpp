#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace switchyard::yamux {

/// A stream that the peer has opened and not finished, and in which nothing is under way on our
/// side: all that another Session has to know to go on with it.
struct RestingStream {
  std::uint32_t id;
  std::uint32_t send_window;       ///< bytes the peer lets us send
  std::uint32_t receive_window;    ///< bytes we let the peer send; at most kWindow
  bool finished;                   ///< we sent FIN
  std::vector<std::byte> unread{}; ///< has come and is not consumed; nothing of a finished one

  friend bool operator==(const RestingStream&, const RestingStream&) = default;
};

/// Four big-endian 32-bit numbers a stream: the id, both windows, and twice the size of what is
/// unread, plus 1 if it is finished; then what is unread. A format of ours, which never reaches a
/// wire. Versions that know nothing unread refuse a fourth number above 1, and read the rest alike.
[[nodiscard]] std::vector<std::byte> encode_resting(std::span<const RestingStream> streams);

/// Nullopt unless `bytes` are whole streams, with ascending ids, that a Session can have had.
[[nodiscard]] std::optional<std::vector<RestingStream>>
decode_resting(std::span<const std::byte> bytes);

} // namespace switchyard::yamux
