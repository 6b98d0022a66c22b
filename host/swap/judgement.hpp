#pragma once

#include <host/services/account.hpp>

#include <cstdint>

namespace switchyard::host {

/// Fewer than this say nothing while more can come.
inline constexpr std::uint64_t kJudgedFrom = 10;

/// Whether the new generation fails more than `errors` of a hundred of its connections or calls,
/// and more than twice as often as the one before it did: what ails both is not the new one's
/// fault. Never with fewer than `least` of them. Pure.
[[nodiscard]] bool fails_too_often(
    const Account& fresh,
    const Account& before,
    std::uint32_t errors,
    std::uint64_t least = kJudgedFrom) noexcept;

} // namespace switchyard::host
