#include <plugins/catalog/state/federation_states.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>

namespace switchyard::catalog::federation_states {
namespace {

std::string key_of(std::string_view datacenter) {
  return Key{Table::Federation, fold(datacenter)}.bytes();
}

} // namespace

std::vector<consul::FederationState> list(const Reader& reader) {
  return read_all<consul::FederationState>(reader, Key{Table::Federation});
}

std::optional<consul::FederationState> get(const Reader& reader, std::string_view datacenter) {
  return find<consul::FederationState>(reader, key_of(datacenter));
}

void set(Transaction& transaction, std::uint64_t index, consul::FederationState state) {
  if (state.datacenter.empty()) throw Refusal{"missing datacenter on federation state"};
  const auto before = get(transaction, state.datacenter);
  state.create_index = before ? before->create_index : index;
  state.modify_index = index;
  if (state.primary_modify_index == 0) state.primary_modify_index = index;
  restore(transaction, state);
  set_index(transaction, kFederationStatesIndex, index);
}

void erase(Transaction& transaction, std::uint64_t index, std::string_view datacenter) {
  if (!get(transaction, datacenter)) return;
  transaction.erase(key_of(datacenter));
  set_index(transaction, kFederationStatesIndex, index);
}

void restore(Transaction& transaction, const consul::FederationState& state) {
  put(transaction, key_of(state.datacenter), state);
}

} // namespace switchyard::catalog::federation_states
