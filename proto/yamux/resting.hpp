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

/// Five big-endian 32-bit numbers a stream, in the order of the fields, the last one the size of
/// what is unread, which follows. A format of ours, which never reaches a wire.
[[nodiscard]] std::vector<std::byte> encode_resting(std::span<const RestingStream> streams);

/// Nullopt unless `bytes` are whole streams, with ascending ids, that a Session can have had.
[[nodiscard]] std::optional<std::vector<RestingStream>>
decode_resting(std::span<const std::byte> bytes);

} // namespace switchyard::yamux
