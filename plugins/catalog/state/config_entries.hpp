#pragma once

#include <plugins/catalog/store/store.hpp>
#include <proto/consul/config_entry.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog::config_entries {

// The table of config entries, of any kind: what is in them has been looked at before they went
// into the log. Names are compared without their case.

[[nodiscard]] std::string key_of(std::string_view kind, std::string_view name);

/// With which the keys begin of one kind, or of all if it is empty.
[[nodiscard]] std::string prefix_of_kind(std::string_view kind);

[[nodiscard]] std::optional<consul::ConfigEntry>
get(const Reader& reader, std::string_view kind, std::string_view name);

/// Of one kind, or of all if it is empty, by kind and name.
[[nodiscard]] std::vector<consul::ConfigEntry> list(const Reader& reader, std::string_view kind);

// Entries whose head does not decode, or of a kind that is none, make these throw Failure; changes
// that would break a discovery chain or a gateway, Refusal (discovery_chains.hpp).

/// Its indexes become those of the change, also when it says nothing new.
void set(Transaction& transaction, std::uint64_t index, const consul::ConfigEntry& entry);

/// Whether the entry's ModifyIndex is that of the one there, or 0 and there is none.
[[nodiscard]] bool is_current(const Reader& reader, const consul::ConfigEntry& entry);

/// Removes the one of that kind and name, whatever else `entry` says.
void erase(Transaction& transaction, std::uint64_t index, const consul::ConfigEntry& entry);

/// As a snapshot has it, with its indexes.
void restore(Transaction& transaction, const consul::ConfigEntry& entry);

} // namespace switchyard::catalog::config_entries
