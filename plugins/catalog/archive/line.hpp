#pragma once

#include <switchyard/connection.hpp>
#include <switchyard/failure.hpp>
#include <switchyard/loops.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <span>

namespace switchyard::catalog {

/// A connection for code that waits for it. A thread of the plugin asks, the connection's loop does
/// it. Somebody calls end() at last.
class Line final : public std::enable_shared_from_this<Line> {
public:
  /// How long the peer may take to send something, or to take a piece of what it is sent.
  static constexpr std::chrono::nanoseconds kPatience = std::chrono::seconds{10};

  /// Takes over `connection`. [loop] of it
  Line(const Loops& loops, Connection connection)
      : loops_{loops},
        loop_{loops.current()},
        connection_{std::move(connection)},
        timer_{loops, &Line::overdue, this} {}

  // One thread of the plugin at a time. They throw Failure when the connection is ended, by its
  // peer's impatience or our own too.

  /// Asked after every kPatience of a longer wait; by false the connection is ended.
  using Wanted = std::function<bool()>;

  /// The next bytes; 0: there are no more.
  [[nodiscard]] std::size_t read(
      std::span<std::byte> into,
      std::chrono::nanoseconds patience = kPatience,
      const Wanted& wanted = {});

  /// A piece: not more than a slow peer takes in time.
  void write(std::span<const std::byte> piece);

  /// The peer reads to the end of what was written.
  void finish();

  /// What `future` will have; throws as soon as nobody is there to be told.
  template <class Value>
  [[nodiscard]] Value wait(std::future<Value> future) const {
    while (future.wait_for(kLookInterval) != std::future_status::ready)
      throw_if_ended();
    return future.get();
  }

  /// Waits a moment; throws as wait().
  void pause() const;

  // Any thread.

  void end(sy_close_reason reason);

  [[nodiscard]] bool ended() const noexcept { return ended_; }

private:
  using Operation = std::function<sy_status(sy_connection&, sy_io_done, void*)>;
  using Told = std::promise<Transfer>;

  static constexpr std::chrono::milliseconds kLookInterval{10};

  void throw_if_ended() const;
  std::size_t
  run(const Operation& operation, std::chrono::nanoseconds patience, const Wanted& wanted = {});
  void begin(const Operation& operation, std::chrono::nanoseconds patience, Told told);
  void close(sy_close_reason reason, Status status);
  void tell(std::error_code error, std::size_t bytes);
  static void completed(void* self, sy_status status, std::size_t bytes);
  static void overdue(void* self);

  const Loops loops_;
  const std::uint32_t loop_;
  std::atomic<bool> ended_ = false;

  // The loop's.
  Connection connection_;
  Timer timer_;
  std::optional<Told> told_; ///< while there is an operation
};

} // namespace switchyard::catalog
