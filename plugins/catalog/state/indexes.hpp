#pragma once

#include <plugins/catalog/store/store.hpp>

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace switchyard::catalog {

// For each table of Consul's, and each service, the index of the log at which it was last changed.
// The names are Consul's: they are in its snapshots.

inline constexpr std::string_view kKvsIndex = "kvs";
inline constexpr std::string_view kTombstonesIndex = "tombstones";
inline constexpr std::string_view kSessionsIndex = "sessions";
inline constexpr std::string_view kNodesIndex = "nodes";
inline constexpr std::string_view kServicesIndex = "services";
inline constexpr std::string_view kChecksIndex = "checks";
inline constexpr std::string_view kCoordinatesIndex = "coordinates";
inline constexpr std::string_view kConfigEntriesIndex = "config-entries";
inline constexpr std::string_view kPreparedQueriesIndex = "prepared-queries";
inline constexpr std::string_view kPeeringsIndex = "peering";
inline constexpr std::string_view kTrustBundlesIndex = "peering-trust-bundles";
inline constexpr std::string_view kIntentionsIndex = "connect-intentions";
inline constexpr std::string_view kCARootsIndex = "connect-ca-roots";
inline constexpr std::string_view kCAProviderStatesIndex = "connect-ca-builtin";
inline constexpr std::string_view kFederationStatesIndex = "federation-states";

/// No index, but the last serial number of a certificate.
inline constexpr std::string_view kCASerialIndex = "connect-ca-builtin-serial";

/// When the last instance of some service went.
inline constexpr std::string_view kExtinctionIndex = "service_last_extinction";

/// When the service whose name follows last lost an instance or a check in a way that leaves its
/// own index as it is, as in Consul: by another name, mostly. Ours alone.
inline constexpr std::string_view kRenamedIndexPrefix = "service_renamed.";

/// Where that index is kept: what to watch.
[[nodiscard]] std::string index_key(std::string_view name);

/// 0: never changed.
[[nodiscard]] std::uint64_t get_index(const Reader& reader, std::string_view name);

/// The greatest of several.
[[nodiscard]] std::uint64_t
max_index(const Reader& reader, std::initializer_list<std::string_view> names);

void set_index(Transaction& transaction, std::string_view name, std::uint64_t index);

} // namespace switchyard::catalog
