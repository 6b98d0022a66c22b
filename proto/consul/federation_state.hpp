#pragma once

#include <proto/consul/groups.hpp>
#include <proto/consul/structure.hpp>
#include <proto/consul/value.hpp>

namespace switchyard::consul {

/// How a datacenter is reached from the others.
struct FederationState : RaftIndex {
  std::string datacenter;
  Object mesh_gateways; ///< instances as Health.ServiceNodes gives them
  Time updated_at;
  std::uint64_t primary_modify_index = 0; ///< its ModifyIndex in the primary datacenter

  static Structure structure();
  friend bool operator==(const FederationState&, const FederationState&) = default;
};

/// The command that changes one, and its record in a snapshot.
struct FederationStateRequest : WriteRequest {
  std::string datacenter;
  std::string op; ///< "upsert" or "delete"
  FederationState state;

  static Structure structure();
  friend bool operator==(const FederationStateRequest&, const FederationStateRequest&) = default;
};

struct IndexedFederationStates : QueryMeta {
  List<FederationState> states;

  static Structure structure();
  friend bool operator==(const IndexedFederationStates&, const IndexedFederationStates&) = default;
};

} // namespace switchyard::consul
