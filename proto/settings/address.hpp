#pragma once

#include <string_view>

namespace switchyard::settings {

/// "host:port" with a port from 1 to 65535, an IPv6 address in brackets.
[[nodiscard]] bool is_address(std::string_view text) noexcept;

} // namespace switchyard::settings
