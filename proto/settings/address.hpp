#pragma once

#include <string_view>

namespace switchyard::settings {

/// "host:port" with a port from 1 to 65535, an IPv6 address in brackets.
[[nodiscard]] bool is_address(std::string_view text) noexcept;

/// The same, and another machine can be told to dial it: not 0.0.0.0 or [::], where one listens.
[[nodiscard]] bool can_be_advertised(std::string_view text) noexcept;

} // namespace switchyard::settings
