#include <switchyard/bytes.hpp>

#include <plugins/grpc/metadata.hpp>

#include <algorithm>

namespace switchyard::grpc {

bool is_reserved(std::string_view key) noexcept {
  // The last one belongs to gRPC's own balancers: it aborts the process of who else sends it.
  return key.starts_with("grpc-") || key.starts_with(':') || key == "grpclb_client_stats";
}

bool is_legal(const sy_grpc_metadata_entry& entry) noexcept {
  const auto key = view(entry.key);
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.';
  };
  if (key.empty() || is_reserved(key) || !std::ranges::all_of(key, allowed)) return false;
  if (key.ends_with("-bin")) return true;
  const auto printable = [](std::byte byte) {
    return byte >= std::byte{' '} && byte <= std::byte{'~'};
  };
  return std::ranges::all_of(view(entry.value), printable);
}

std::string_view shortened(std::string_view message) noexcept {
  constexpr std::size_t kEncodedMax = 6 * 1024;
  std::size_t encoded = 0;
  std::size_t character = 0; // where the last one of UTF-8 has begun
  for (std::size_t at = 0; at < message.size(); ++at) {
    const auto byte = static_cast<unsigned char>(message[at]);
    if ((byte & 0xc0U) != 0x80) character = at;
    encoded += byte >= ' ' && byte <= '~' && byte != '%' ? 1 : 3;
    if (encoded > kEncodedMax) return message.substr(0, character);
  }
  return message;
}

} // namespace switchyard::grpc
