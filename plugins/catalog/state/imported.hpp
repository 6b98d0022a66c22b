#pragma once

#include <plugins/catalog/store/store.hpp>
#include <proto/consul/catalog.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog {

// Nodes, services and checks that another cluster has exported to this one. Each peer's lie in a
// space of their own, with the keys and indexes that local ones have: whoever reads or changes one
// sees no other. Names of peers are compared without their case.

/// What was imported from one peer, as if it was all there is.
class ImportedReader final : public Reader {
public:
  using Reader::scan;

  /// `all` outlives this.
  ImportedReader(const Reader& all, std::string_view peer);

  bool get(std::string_view key, std::string& record) const override;
  void scan(std::string_view prefix, std::string_view from, const Visit& visit) const override;

  /// As it is among all records.
  [[nodiscard]] std::string whole(std::string_view key) const { return space_ + std::string{key}; }

private:
  const Reader& all_;
  const std::string space_;
};

/// The same for changes.
class ImportedTransaction final : public Transaction {
public:
  using Reader::scan;

  /// `all` outlives this. Throws Refusal when no peering may have that name.
  ImportedTransaction(Transaction& all, std::string_view peer);

  bool get(std::string_view key, std::string& record) const override;
  void scan(std::string_view prefix, std::string_view from, const Visit& visit) const override;
  void put(std::string_view key, std::string_view record) override;
  void erase(std::string_view key) override;

private:
  Transaction& all_;
  const ImportedReader reader_;
};

/// Changes what was imported from `peer`; what is local without a name.
template <class Change>
void at_peer(Transaction& transaction, std::string_view peer, Change change) {
  if (peer.empty()) return change(transaction);
  ImportedTransaction imported{transaction, peer};
  change(imported);
}

/// Erases the indexes of names that services of `peer` have had, unless one is left: a peer chooses
/// them.
void forget_service_names(Transaction& transaction, std::string_view peer);

/// From which something was imported once, in the order of their names.
[[nodiscard]] std::vector<std::string> peers_of(const Reader& reader);

/// What snapshots put before the names of the indexes of what was imported from `peer`.
[[nodiscard]] std::string index_prefix(std::string_view peer);

/// The peer that an index of a snapshot is about; empty for what is local.
[[nodiscard]] std::string_view peer_of_index(std::string_view name);

/// Service and checks that name no peer are of that of the whole. Throws Refusal when one names
/// another.
void take_over_peer(consul::RegisterRequest& request);

} // namespace switchyard::catalog
