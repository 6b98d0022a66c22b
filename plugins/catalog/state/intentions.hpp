#pragma once

#include <plugins/catalog/store/store.hpp>
#include <proto/consul/intention.hpp>

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace switchyard::catalog::intentions {

// Which service may connect to which.

/// All, the one that counts most first.
[[nodiscard]] std::vector<consul::Intention> list(const Reader& reader);

[[nodiscard]] std::optional<consul::Intention> get(const Reader& reader, std::string_view id);

/// Throws Refusal without an id, and when another one is about the same two services.
void set(Transaction& transaction, std::uint64_t index, consul::Intention intention);

void erase(Transaction& transaction, std::uint64_t index, std::string_view id);

/// As a snapshot has it, with its indexes.
void restore(Transaction& transaction, const consul::Intention& intention);

} // namespace switchyard::catalog::intentions
