#pragma once

#include <plugins/catalog/store/store.hpp>
#include <proto/consul/federation_state.hpp>

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace switchyard::catalog::federation_states {

// How datacenters are reached, one record each. A leader writes that of its own.

[[nodiscard]] std::vector<consul::FederationState> list(const Reader& reader);

[[nodiscard]] std::optional<consul::FederationState>
get(const Reader& reader, std::string_view datacenter);

/// Throws Refusal without a datacenter.
void set(Transaction& transaction, std::uint64_t index, consul::FederationState state);

void erase(Transaction& transaction, std::uint64_t index, std::string_view datacenter);

/// As a snapshot has it, with its indexes.
void restore(Transaction& transaction, const consul::FederationState& state);

} // namespace switchyard::catalog::federation_states
