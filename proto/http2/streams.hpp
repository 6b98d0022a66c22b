#pragma once

#include <proto/http2/window.hpp>

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace switchyard::http2 {

/// Who sends.
enum class Side : std::uint8_t { Client, Server };

/// Which streams are open, which side may still send on them, how much the client has sent that the
/// server has not answered, and how much the server may send: 36 bytes a stream. Knows nothing of
/// idle and closed streams.
/// Only ids that a client may use: odd ones.
class Streams {
public:
  /// `stream` must be above all that were opened before.
  void open(std::uint32_t stream);

  /// True while `side` has neither ended nor reset `stream`, which is open.
  [[nodiscard]] bool sends(std::uint32_t stream, Side side) const noexcept;

  /// Ends what `side` sends on `stream`; once both have, the stream is gone. False when it could
  /// not send any more.
  bool end(std::uint32_t stream, Side side);

  /// Drops `stream` in both directions, if it is open.
  void reset(std::uint32_t stream);

  /// `payload` comes on `stream`, if it is open, as messages of gRPC: a byte of flags, four of
  /// length, and so many. From one on that is longer than `message_max` all of the stream counts.
  void read(
      std::uint32_t stream, std::span<const std::byte> payload, std::uint32_t message_max) noexcept;

  /// The client has sent `bytes` of payload on `stream`, if it is open. Of one stream `most` count.
  void receive(std::uint32_t stream, std::uint32_t bytes, std::uint32_t most) noexcept;

  /// The server has given `bytes` of window back on `stream`, if it is open: gRPC does that for
  /// what a service has read, and for what has come between that read and its next write.
  void take(std::uint32_t stream, std::uint32_t bytes) noexcept;

  /// The server has sent something on `stream`: it has dealt with what came before, but for a
  /// message that is not whole and what it has not taken.
  /// `to_come`: bytes of a frame that receive() has counted and read() has not seen yet.
  void answer(std::uint32_t stream, std::uint32_t to_come = 0) noexcept;

  /// The client has granted `bytes` on `stream`, if it is open; below 0 the server has sent them.
  void change_window(std::uint32_t stream, std::int64_t bytes) noexcept;

  /// How many have stalled (Window::look), where a window begins at `initial` bytes.
  [[nodiscard]] std::size_t look_at_windows(std::uint32_t initial) noexcept;

  /// What has come on all of them, and no answer() has cleared.
  [[nodiscard]] std::size_t unanswered() const noexcept { return unanswered_; }

  /// The most that can have been taken without being read, if on `reading` of the streams a service
  /// waits for a message, and so has read all before it.
  [[nodiscard]] std::size_t doubtful(std::size_t reading) const noexcept;

  [[nodiscard]] std::size_t count() const noexcept { return entries_.size() - closed_; }

private:
  struct Entry {
    std::uint32_t state; ///< the id without its lowest bit, then what each side has ended
    std::uint32_t unanswered = 0;
    std::uint32_t message_left = 0; ///< bytes still to come; while its prefix comes, what that says
    std::uint32_t message_begun = 0; ///< bytes that have come, behind its prefix
    std::uint8_t prefix = 0;         ///< bytes of it that have come
    bool too_large = false;          ///< a message was, which the server holds until it is whole
    Window window{};
    std::int32_t untaken = 0; ///< below 0 while the server asks for more than has come
    std::uint32_t doubtful = 0;
  };

  using Entries = std::vector<Entry>;

  [[nodiscard]] Entries::iterator find(std::uint32_t stream) noexcept;
  void doubt(Entry& entry, std::uint32_t bytes) noexcept;
  void erase(Entries::iterator);

  Entries entries_;        ///< ascending
  std::size_t closed_ = 0; ///< of them, which both sides have ended; half at most
  std::size_t unanswered_ = 0;
  std::size_t doubtful_ = 0;
  std::uint32_t doubtful_most_ = 0; ///< of one stream, since none had any
};

} // namespace switchyard::http2
