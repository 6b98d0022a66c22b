#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace switchyard::gojson {

/// Padded, in one line. Source: RFC 4648, 4.
[[nodiscard]] std::string encode_base64(std::string_view bytes);

/// As Go reads it: padding must be there, and ends of lines are passed over.
[[nodiscard]] std::optional<std::string> decode_base64(std::string_view text);

} // namespace switchyard::gojson
