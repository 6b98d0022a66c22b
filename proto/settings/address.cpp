#include <proto/settings/address.hpp>

#include <charconv>
#include <cstdint>

namespace switchyard::settings {

bool is_address(std::string_view text) noexcept {
  const auto colon = text.rfind(':');
  if (colon == text.npos || colon == 0) return false;
  const auto host = text.substr(0, colon);
  const bool bracketed = host.starts_with('[') && host.ends_with(']') && host.size() > 2;
  if (!bracketed && host.find_first_of(":[]") != host.npos) return false;
  std::uint16_t port = 0;
  const auto* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data() + colon + 1, end, port);
  return read.ec == std::errc{} && read.ptr == end && port != 0;
}

bool can_be_advertised(std::string_view text) noexcept {
  return is_address(text) && !text.starts_with("0.0.0.0:") && !text.starts_with("[::]:");
}

} // namespace switchyard::settings
