#pragma once

#include <host/file/file_descriptor.hpp>
#include <host/tls/session.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace switchyard::host {

/// One connection to a listener on loopback, made by the checker. Blocks, at most 5 s a call.
class Peer {
public:
  /// `port` of 127.0.0.1; under TLS, with the handshake done, unless `tls` is null.
  [[nodiscard]] static std::optional<Peer> connect(std::uint16_t port, ssl_ctx_st* tls);

  /// What the kernel takes of `bytes` without waiting for the other side to read.
  void say(std::string_view bytes);

  /// True when `bytes` are among the first 64 KiB that come.
  [[nodiscard]] bool hears(std::string_view bytes);

  /// Under TLS with a close_notify, which no other end has.
  void shut_write();

  /// Ends it with a reset in place of an end.
  void reset();

private:
  using Clock = std::chrono::steady_clock;

  explicit Peer(FileDescriptor socket) noexcept : socket_{std::move(socket)} {}

  [[nodiscard]] bool shake_hands(ssl_ctx_st* context);
  [[nodiscard]] bool readable(Clock::time_point deadline) const;

  /// How many bytes have come; 0 at the end, and at `deadline`.
  [[nodiscard]] std::size_t receive(char* buffer, std::size_t capacity, Clock::time_point deadline);

  FileDescriptor socket_;
  std::optional<TlsSession> tls_;
};

} // namespace switchyard::host
