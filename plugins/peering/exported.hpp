#pragma once

#include <proto/consul/exported_services.hpp>
#include <proto/consul/health.hpp>

#include <consul/peerstream.pb.h>

#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::peering {

// What another cluster is told of this one's services. Source: Consul's behaviour from 1.14 on.

/// What the name of a service has behind it as that of its proxy.
inline constexpr std::string_view kSidecarSuffix = "-sidecar-proxy";

/// What the config entry `exported-services` says of one peer.
struct Exported {
  std::set<std::string> names; ///< but never `consul`
  bool all = false;            ///< every service there is, but `consul`

  friend bool operator==(const Exported&, const Exported&) = default;
};

/// `entry` is msgpack, empty where there is none. What is not as it should be is passed over.
[[nodiscard]] Exported exported_to(std::span<const std::byte> entry, std::string_view peer);

/// The names of peers that a service is shared with, in lower case.
[[nodiscard]] std::set<std::string>
consumers_of(std::span<const std::byte> entry, std::string_view service);

/// An operator's change of what one peer gets.
struct ExportChange {
  std::string peer;
  std::vector<std::string> services; ///< "*": all there are
  bool adds = true;                  ///< else they are taken away
};

/// Makes the change in the config entry, and leaves the rest of that as it is. A sentence when the
/// peer would not get what is asked for, or keep what is to be taken; `entry` is of no use then.
[[nodiscard]] std::string
change_exports(consul::ExportedServices& entry, const ExportChange& change);

/// The instances of a service as another cluster gets them: without proxies and what belongs to
/// Connect, with one check each that sums up theirs.
[[nodiscard]] hashicorp::consul::internal::peerstream::ExportedService
exported(const std::vector<consul::CheckServiceNode>& instances);

} // namespace switchyard::peering
