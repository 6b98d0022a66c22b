#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

namespace switchyard::netrpc {

class Conversation;

/// Calls that go on although their streams were reset.
struct Orphans {
  std::size_t calls = 0;
  std::size_t bytes = 0; ///< of their requests
};

/// The connection as its conversations see it: what carries their streams. A stream is named by its
/// number, which a connection that is one stream itself ignores. [loop]
class StreamOwner {
public:
  /// Puts out the first bytes of `bytes` and returns how many. When that is not all,
  /// Conversation::write_on() follows.
  [[nodiscard]] virtual std::size_t
  write(std::uint32_t stream, std::span<const std::byte> bytes) = 0;

  /// `count` bytes that came are dealt with: the peer may send as many more.
  virtual void consumed(std::uint32_t stream, std::size_t count) = 0;

  /// False while so much waits for the peer that no further request should be begun;
  /// Conversation::go_on() follows, for the streams in the order in which they were told so.
  /// Also false of a request that is left to an heir; go_on() follows if that does not take it.
  [[nodiscard]] virtual bool may_begin(std::uint32_t stream) = 0;

  /// Conversations hold `input` more (or less) bytes of unfinished requests, `output` of answers.
  virtual void hold(std::ptrdiff_t input, std::ptrdiff_t output) = 0;

  /// Endpoints have `bytes` more (or less) of requests that they have not answered, and of the
  /// answers to those that are repeated.
  virtual void work(std::ptrdiff_t bytes) = 0;

  /// False when so much is held for the peer that not even the answer to a request should be.
  [[nodiscard]] virtual bool holds_answers() const noexcept = 0;

  /// Whether a request of `bytes` that was begun may be held once more.
  [[nodiscard]] virtual bool takes_back(std::size_t /*bytes*/) const noexcept { return false; }

  /// So much is held for the peer that requests of other streams will soon wait for that.
  [[nodiscard]] virtual bool is_crowded() const noexcept = 0;

  /// Null when nobody counts them.
  [[nodiscard]] virtual std::shared_ptr<Orphans> orphans() { return nullptr; }

  /// Whether the peer would take bytes of an answer now, if the connection did.
  [[nodiscard]] virtual bool has_window(std::uint32_t stream) = 0;

  /// When the whole connection was last not read, as Deadlines::now(): what the peer has sent for
  /// one stream could not come until then.
  [[nodiscard]] virtual std::chrono::nanoseconds last_unheard() const { return {}; }

  /// `conversation` has gone on by itself, because an answer came. Ends it if it is over.
  virtual void settle(Conversation& conversation) = 0;

  /// The peer of `conversation` takes too long over a request, or over taking an answer.
  virtual void time_out(Conversation& conversation) = 0;

  /// "ip:port"
  [[nodiscard]] virtual const std::string& remote() const noexcept = 0;

protected:
  ~StreamOwner() = default;
};

} // namespace switchyard::netrpc
