#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/state/federation_states.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <proto/consul/query.hpp>

namespace switchyard::catalog {
namespace {

void list_federation_states(
    const Reader& state,
    const consul::DCSpecificRequest&,
    Interest& interest,
    consul::IndexedFederationStates& reply) {
  interest.keys.push_back(index_key(kFederationStatesIndex));
  reply.index = get_index(state, kFederationStatesIndex);
  reply.states = federation_states::list(state);
}

} // namespace

void add_federation_states(Endpoints& endpoints) {
  endpoints.read("FederationState.List", Endpoints::Size::Large, list_federation_states);
}

} // namespace switchyard::catalog
