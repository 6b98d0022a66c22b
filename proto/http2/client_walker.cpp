#include <proto/http2/client_walker.hpp>
#include <proto/http2/limits.hpp>

#include <algorithm>

namespace switchyard::http2 {
namespace {

constexpr Limits kLimits;

/// DATA with any flag does too: gRPC takes no padding, and a server ends with trailers.
bool ends_call(const Header& header) noexcept {
  return header.type == FrameType::RstStream ||
         (header.type == FrameType::Headers && header.has(Flag::EndStream)) ||
         (header.type == FrameType::Data && header.flags != 0);
}

/// The first `most` of `bytes`, which lose them.
std::span<const std::byte> take(std::span<const std::byte>& bytes, std::size_t most) noexcept {
  const auto taken = bytes.first(std::min(most, bytes.size()));
  bytes = bytes.subspan(taken.size());
  return taken;
}

} // namespace

bool ClientWalker::Direction::take_header(std::span<const std::byte>& bytes) noexcept {
  for (const auto byte : take(bytes, kHeaderSize - known))
    next[known++] = byte;
  if (known < kHeaderSize) return false;
  known = 0;
  header = decode_header(next);
  payload_left = header.length;
  return true;
}

std::span<const std::byte>
ClientWalker::Direction::take_payload(std::span<const std::byte>& bytes) noexcept {
  const auto payload = take(bytes, payload_left);
  payload_left -= payload.size();
  return payload;
}

void ClientWalker::from_client(std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    if (client_.payload_left != 0) {
      client_.take_payload(bytes);
    } else if (client_.take_header(bytes)) {
      on_client_header(client_.header);
    }
  }
}

std::optional<ClientWalker::Fault> ClientWalker::from_server(std::span<const std::byte> bytes) {
  const auto& header = server_.header;
  while (!bytes.empty() && !fault_) {
    if (server_.payload_left != 0) {
      const auto payload = server_.take_payload(bytes);
      if (header.type == FrameType::Data) on_server_data(header.stream, payload);
    } else if (server_.take_header(bytes)) {
      on_server_header(header);
    } else {
      break; // within a header
    }
    if (!fault_ && server_.payload_left == 0 && ends_call(header)) open_.erase(header.stream);
  }
  return fault_;
}

void ClientWalker::on_client_header(const Header& header) {
  if (header.type == FrameType::RstStream) open_.erase(header.stream);
  if (header.type != FrameType::Headers) return;
  open_.try_emplace(header.stream);
  last_stream_ = std::max(last_stream_, header.stream);
}

void ClientWalker::on_server_header(const Header& header) {
  // The client has a stream before it has come by here, and would take a prefix that nobody saw.
  if (header.type == FrameType::Data && header.stream > last_stream_) fault_ = Fault::Unasked;
  if (header.type == FrameType::GoAway) gone_away_ = true;
  if (header.type == FrameType::Headers && open_.contains(header.stream)) answered_ = true;
  if (header.type == FrameType::Headers) {
    block_bytes_ = header.length;
    continuations_ = 0;
  } else if (header.type == FrameType::Continuation) {
    block_bytes_ += header.length;
    ++continuations_;
  }
  if (block_bytes_ > kLimits.header_block_bytes_max || continuations_ > kLimits.continuations_max)
    fault_ = Fault::Metadata;
}

void ClientWalker::on_server_data(
    std::uint32_t stream, std::span<const std::byte> payload) noexcept {
  const auto found = open_.find(stream);
  if (found == open_.end()) return;
  auto& [left, prefix] = found->second;
  while (!payload.empty() && !fault_) {
    if (prefix < kPrefixSize) {
      const auto byte = std::to_integer<std::uint32_t>(take(payload, 1)[0]);
      if (prefix == 0 && byte != 0) fault_ = Fault::Compressed;
      left = left << 8 | byte;
      if (++prefix < kPrefixSize) continue;
      if (left > message_max_) fault_ = Fault::TooLarge;
    }
    left -= static_cast<std::uint32_t>(take(payload, left).size());
    if (left == 0) prefix = 0;
  }
}

} // namespace switchyard::http2
