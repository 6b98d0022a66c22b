#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/intentions.hpp>
#include <plugins/catalog/state/record.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <proto/consul/intention_rules.hpp>

#include <algorithm>

namespace switchyard::catalog::intentions {
namespace {

std::string key_of(std::string_view id) {
  return Key{Table::Intentions, fold(id)}.bytes();
}

std::string pair_key(const consul::Intention& intention) {
  const auto from_ns = fold(intention.source_ns);
  const auto from = fold(intention.source_name);
  const auto to_ns = fold(intention.destination_ns);
  return Key{Table::IntentionPairs, {from_ns, from, to_ns}, fold(intention.destination_name)}
      .bytes();
}

} // namespace

std::vector<consul::Intention> list(const Reader& reader) {
  auto all = read_all<consul::Intention>(reader, Key{Table::Intentions});
  std::ranges::sort(all, consul::precedes);
  return all;
}

std::optional<consul::Intention> get(const Reader& reader, std::string_view id) {
  return find<consul::Intention>(reader, key_of(id));
}

void set(Transaction& transaction, std::uint64_t index, consul::Intention intention) {
  if (intention.id.empty()) throw Refusal{"Missing Intention ID"};
  std::string other;
  if (transaction.get(pair_key(intention), other) && other != fold(intention.id)) {
    throw Refusal{"duplicate intention found: " + to_string(get(transaction, other).value())};
  }
  const auto before = get(transaction, intention.id);
  if (before) {
    intention.created_at = before->created_at;
    transaction.erase(pair_key(*before));
  }
  intention.create_index = before ? before->create_index : index;
  intention.modify_index = index;
  if (!intention.meta) intention.meta.emplace();
  restore(transaction, intention);
  set_index(transaction, kIntentionsIndex, index);
}

void erase(Transaction& transaction, std::uint64_t index, std::string_view id) {
  const auto intention = get(transaction, id);
  if (!intention) return;
  transaction.erase(pair_key(*intention));
  transaction.erase(key_of(id));
  set_index(transaction, kIntentionsIndex, index);
}

void restore(Transaction& transaction, const consul::Intention& intention) {
  put(transaction, key_of(intention.id), intention);
  transaction.put(pair_key(intention), fold(intention.id));
}

} // namespace switchyard::catalog::intentions
