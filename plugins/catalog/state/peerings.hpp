#pragma once

#include <plugins/catalog/store/store.hpp>

#include <consul/peering.pb.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace switchyard::catalog::peerings {

// The table of peerings, one for each cluster that this one shares services with. Names are
// compared without their case. What a peering's stream does is not kept.

namespace messages = hashicorp::consul::internal::peering;

using messages::Peering;

[[nodiscard]] std::string key_of(std::string_view id);

/// Throws Refusal when `id` is no UUID.
[[nodiscard]] std::optional<Peering> get(const Reader& reader, std::string_view id);

[[nodiscard]] std::optional<Peering> get_by_name(const Reader& reader, std::string_view name);

[[nodiscard]] bool any(const Reader& reader);

/// False once either side has deleted it.
[[nodiscard]] bool is_active(const Peering& peering);

/// True where this cluster connects to the other one, false where it waits for it.
[[nodiscard]] bool dials(const Peering& peering);

/// Puts a peering, then its secrets if there are any in `request`; one that is active no more loses
/// those it has. Does nothing where a deleted one is deleted again. Throws Refusal.
void write(Transaction& transaction, std::uint64_t index, messages::PeeringWriteRequest request);

/// The other side has deleted it. Does nothing when there is none, or it is being deleted here.
void terminate(Transaction& transaction, std::uint64_t index, std::string_view id);

/// Removes one that is active no more. Throws Refusal when it is.
void erase(Transaction& transaction, std::uint64_t index, std::string_view name);

/// As a snapshot has it, with its indexes.
void restore(Transaction& transaction, const Peering& peering);

} // namespace switchyard::catalog::peerings
