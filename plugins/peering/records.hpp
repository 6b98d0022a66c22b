#pragma once

#include <switchyard/catalog/state.hpp>

#include <proto/consul/connect_ca.hpp>

#include <consul/peering.pb.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::peering {

namespace messages = hashicorp::consul::internal::peering;

/// What the catalog keeps for peerings, as it is now. Names and ids are compared without their
/// case. Throws Failure while it has no state. Any thread but a loop.
class Records {
public:
  explicit Records(const CatalogState& catalog) noexcept : catalog_{catalog} {}

  /// False while the catalog is being swapped: the others throw then.
  [[nodiscard]] bool readable() const {
    return catalog_.read([](const CatalogReader&) {}) == SY_OK;
  }

  [[nodiscard]] std::optional<messages::Peering> peering(std::string_view id) const;
  [[nodiscard]] std::optional<messages::Peering> peering_named(std::string_view name) const;
  [[nodiscard]] std::vector<messages::Peering> peerings() const;

  /// `id` is that of the peering.
  [[nodiscard]] std::optional<messages::PeeringSecrets> secrets(std::string_view id) const;

  /// `peer` is the name of the peering.
  [[nodiscard]] std::optional<messages::PeeringTrustBundle> bundle(std::string_view peer) const;

  /// What a certificate authority signs with; any, if there are several.
  [[nodiscard]] std::optional<consul::CAConsulProviderState> authority() const;

  /// The config entry that says what is shared with whom: msgpack; empty without one.
  [[nodiscard]] std::vector<std::byte> exported_services() const;

  /// When what the name stands for changed last: "services", or "service.web" for answers about
  /// that one. 0: there is none.
  [[nodiscard]] std::uint64_t index_of(std::string_view name) const;

  /// Changes when a backup of the catalog has been restored.
  [[nodiscard]] std::uint64_t restores() const;

  /// Names of the nodes that were imported from `peer`, in lower case.
  [[nodiscard]] std::vector<std::string> imported_nodes(std::string_view peer) const;

  /// Where the imported instances of a service are.
  struct Places {
    std::map<std::string, std::vector<std::string>> ids; ///< by node; both in lower case
    std::size_t repeated = 0; ///< bytes by which a list of them grows, as each has its node anew
  };

  [[nodiscard]] Places imported_places(std::string_view peer, std::string_view service) const;

  /// Whether an imported node has an instance `id` that is not one of `service`.
  [[nodiscard]] bool is_of_another(
      std::string_view peer,
      std::string_view node,
      std::string_view id,
      std::string_view service) const;

  /// Whether an imported node has a service whose id is not among `ids`, which are in lower case.
  [[nodiscard]] bool has_other_services(
      std::string_view peer, std::string_view node, const std::set<std::string>& ids) const;

private:
  template <class Look>
  void read(Look look) const;
  template <class Message>
  [[nodiscard]] std::optional<Message> find(std::string_view table, std::string_view key) const;

  const CatalogState& catalog_;
};

/// Where a peering is dialled: the addresses an operator has given, or those its servers tell of.
[[nodiscard]] inline const auto& addresses_in(const messages::Peering& peering) {
  return peering.manualserveraddresses().empty() ? peering.peerserveraddresses()
                                                 : peering.manualserveraddresses();
}

/// True at the end that connects to the other.
[[nodiscard]] inline bool dials(const messages::Peering& peering) noexcept {
  return !addresses_in(peering).empty();
}

/// In lower case, as names of peerings and services are looked up.
[[nodiscard]] std::string fold(std::string_view text);

} // namespace switchyard::peering
