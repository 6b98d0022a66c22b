#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace switchyard::grpc {

/// What gRPC holds of messages that services have not answered, of all connections together: it has
/// no bound for that itself. Any thread.
class HeldMessages {
public:
  explicit HeldMessages(std::uint64_t most) noexcept : most_{most} {}

  /// A connection that held `before` bytes holds `now`. True when all hold more than they may, and
  /// nobody has been told so since relieved().
  [[nodiscard]] bool changed(std::size_t before, std::size_t now) noexcept {
    if ((before == 0) != (now == 0)) now == 0 ? --holders_ : ++holders_;
    const auto bytes = bytes_ += now - before; // unsigned: a difference below 0 comes out right
    return now > before && bytes > most_ && !told_.exchange(true);
  }

  void relieved() noexcept { told_ = false; }

  /// Bytes of a connection that holds some. Whoever holds as much is among those that hold most.
  [[nodiscard]] std::uint64_t average() const noexcept {
    const std::uint64_t holders = holders_;
    return holders == 0 ? 0 : bytes_ / holders;
  }

private:
  const std::uint64_t most_;
  std::atomic<std::uint64_t> bytes_ = 0;
  std::atomic<std::uint64_t> holders_ = 0;
  std::atomic<bool> told_ = false;
};

/// Bytes that this process may have: the machine's, or the limit of its cgroup.
[[nodiscard]] std::uint64_t process_memory();

/// A quarter of that, but 256 MiB at least.
[[nodiscard]] std::uint64_t default_message_memory();

} // namespace switchyard::grpc
