#include <proto/consul/federation_state.hpp>
#include <proto/consul/group_keys.hpp>

namespace switchyard::consul {

Structure FederationState::structure() {
  using S = FederationState;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::mesh_gateways>("MeshGateways"),
          field<S, &S::updated_at>("UpdatedAt"),
          field<S, &S::primary_modify_index>("PrimaryModifyIndex")},
      kRaftIndex<S>);
  return kFields;
}

Structure FederationStateRequest::structure() {
  using S = FederationStateRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::op>("Op"),
          field<S, &S::state>("State")},
      kWriteRequest<S>);
  return kFields;
}

Structure IndexedFederationStates::structure() {
  using S = IndexedFederationStates;
  static constexpr auto kFields = fields(std::array{field<S, &S::states>("States")}, kQueryMeta<S>);
  return kFields;
}

} // namespace switchyard::consul
