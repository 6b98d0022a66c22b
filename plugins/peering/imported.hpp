#pragma once

#include <proto/consul/catalog.hpp>
#include <proto/consul/health.hpp>

#include <consul/peerstream.pb.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::peering {

/// What makes the instances of a service that came from a peer what the peer says they are.
struct Difference {
  std::vector<consul::RegisterRequest> registrations;
  std::vector<consul::DeregisterRequest> deregistrations;
  std::size_t too_large = 0; ///< instances of more than 128 KiB: as if they had not come
};

/// Why instances that a peer has sent cannot be taken; empty if they can.
[[nodiscard]] std::string problem_of(
    const hashicorp::consul::internal::peerstream::ExportedService& message, std::string_view name);

/// `peer` is the name of the peering here; `before` what the catalog has of the service from there.
/// A node and its own checks are as the first registration on it says.
[[nodiscard]] Difference difference(
    std::string_view peer,
    const std::vector<consul::CheckServiceNode>& before,
    const hashicorp::consul::internal::peerstream::ExportedService& now);

} // namespace switchyard::peering
