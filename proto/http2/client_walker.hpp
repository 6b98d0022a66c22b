#pragma once

#include <proto/http2/frame.hpp>

#include <map>
#include <optional>

namespace switchyard::http2 {

/// Walks along the frames between a gRPC client of ours and a server that is not trusted, for what
/// gRPC 1.51 tells nobody, or finds too late. Holds nothing back, and keeps one record for each
/// stream that the client has open. What it says does not depend on how the bytes are split. Not
/// thread-safe.
class ClientWalker {
public:
  /// Why the connection must end.
  enum class Fault : std::uint8_t {
    TooLarge,   ///< a message is announced with more than `message_max` bytes
    Compressed, ///< a message is, and the client has offered no compression
    Unasked,    ///< there is an answer on a stream that the server cannot know of yet
    Metadata,   ///< a header block is beyond what Limits allows a client
  };

  explicit ClientWalker(std::uint32_t message_max) noexcept : message_max_{message_max} {}

  /// Takes what the client sends, before the server has it. The client is trusted.
  void from_client(std::span<const std::byte> bytes);

  /// Takes what the server sends, before the client has it. A fault stays.
  [[nodiscard]] std::optional<Fault> from_server(std::span<const std::byte> bytes);

  /// The server has begun to answer some call.
  [[nodiscard]] bool answered() const noexcept { return answered_; }

  /// The server has sent GOAWAY: a call that begins from now on fails.
  [[nodiscard]] bool gone_away() const noexcept { return gone_away_; }

  /// Streams on which the server may still send.
  [[nodiscard]] std::size_t open_streams() const noexcept { return open_.size(); }

private:
  /// Where one side stands.
  struct Direction {
    std::size_t payload_left = 0;
    Header header{}; ///< whose payload that is
    std::array<std::byte, kHeaderSize> next{};
    std::size_t known = 0; ///< bytes of `next`

    /// Takes of `bytes` what belongs to the next header. True: that is `header` now.
    bool take_header(std::span<const std::byte>& bytes) noexcept;
    std::span<const std::byte> take_payload(std::span<const std::byte>& bytes) noexcept;
  };

  /// The one that is coming on a stream.
  struct Message {
    std::uint32_t left = 0;  ///< bytes still to come; while its prefix comes, what that says
    std::uint8_t prefix = 0; ///< bytes of it that have come
  };

  void on_client_header(const Header& header);
  void on_server_header(const Header& header);
  void on_server_data(std::uint32_t stream, std::span<const std::byte> payload) noexcept;

  const std::uint32_t message_max_;
  Direction client_{.payload_left = kPreface.size()};
  Direction server_;
  std::map<std::uint32_t, Message> open_;
  std::uint32_t last_stream_ = 0; ///< that the client has opened
  std::size_t block_bytes_ = 0;   ///< of the server's last header block
  std::size_t continuations_ = 0; ///< of the same
  std::optional<Fault> fault_;
  bool answered_ = false;
  bool gone_away_ = false;
};

} // namespace switchyard::http2
