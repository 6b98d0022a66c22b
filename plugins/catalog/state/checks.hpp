#pragma once

#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/store/store.hpp>
#include <proto/consul/health_check.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog::checks {

// The table of checks of nodes and of services.

inline constexpr std::string_view kPassing = "passing";
inline constexpr std::string_view kCritical = "critical";

/// The check by which an agent is known to live.
inline constexpr std::string_view kSerfHealth = "serfHealth";

using List = std::vector<consul::HealthCheck>;

[[nodiscard]] std::optional<consul::HealthCheck>
get(const Reader& reader, std::string_view node, std::string_view check);

// Lists, by node and check.
[[nodiscard]] List list(const Reader& reader);
[[nodiscard]] List list_of_node(const Reader& reader, std::string_view node);

/// Of one instance of a service; without `id`, of the node itself.
[[nodiscard]] List
list_of_service(const Reader& reader, std::string_view node, std::string_view id);

/// Of all instances of a service.
[[nodiscard]] List list_of_name(const Reader& reader, std::string_view name);
[[nodiscard]] List list_of_status(const Reader& reader, std::string_view status);

// With which the keys begin of what those lists are made of.
[[nodiscard]] std::string prefix_of_node(std::string_view node);
[[nodiscard]] std::string prefix_of_name(std::string_view name);
[[nodiscard]] std::string prefix_of_status(std::string_view status);

/// Puts a check, whose name and tags of a service are those of that service. A critical one ends
/// the sessions that depend on it. One that is there already moves the index of the table all the
/// same, and wakes who reads checks by themselves: as measured of Consul 1.8.7. Throws Refusal
/// without its node or service.
/// `node_touched`, false at first, is for checks of one node in a row: its services are gone
/// through once.
void upsert(
    Transaction& transaction,
    std::uint64_t index,
    consul::HealthCheck check,
    const sessions::Delayed& delayed,
    bool* node_touched = nullptr);

/// Removes a check and ends the sessions that depend on it. Does nothing when there is none.
void erase(
    Transaction& transaction,
    std::uint64_t index,
    std::string_view node,
    std::string_view id,
    const sessions::Delayed& delayed);

/// As a snapshot has it, with its indexes.
void restore(Transaction& transaction, const consul::HealthCheck& check);

} // namespace switchyard::catalog::checks
