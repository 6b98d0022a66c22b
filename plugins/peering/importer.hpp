#pragma once

#include <plugins/peering/imported.hpp>
#include <plugins/peering/server.hpp>
#include <proto/peerstream/exchange.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::peering {

/// Puts into the catalog what one peer sends. Its thread is the server's.
class Importer {
public:
  /// `server` outlives this. `unwanted` is true once the stream has ended.
  Importer(Server& server, const messages::Peering& peering, Server::Unwanted unwanted)
      : server_{server},
        id_{peering.id()},
        remote_id_{peering.peerid()},
        peer_{peering.name()},
        unwanted_{std::move(unwanted)} {}

  /// Puts a resource into the catalog. SY_INVALID: it is none that could be.
  [[nodiscard]] Task<Outcome> apply(peerstream::Exchange::Arrival arrival);

  /// Whether a backup has been restored since the first apply(): the other side, which sends
  /// nothing twice in one stream, does not know. Throws Failure while there is no catalog.
  [[nodiscard]] bool undone() const {
    return restores_ && *restores_ != server_.records().restores();
  }

private:
  Task<Outcome> apply_of_its_kind(peerstream::Exchange::Arrival arrival);
  Task<Outcome> apply_service(std::string name, std::string content);
  Task<Outcome> apply_names(std::string content);
  Task<Outcome> apply_bundle(std::string content);
  Task<Outcome> apply_addresses(std::string content);
  Task<Outcome> deregister(std::vector<consul::DeregisterRequest> gone);
  Task<Outcome> vacate(const std::vector<consul::RegisterRequest>& coming);
  Task<Outcome> amend(std::function<void(messages::Peering&)> change);

  Server& server_;
  const std::string id_;
  const std::string remote_id_; ///< of the peering at the other side, if that is dialled
  const std::string peer_;      ///< its name here
  const Server::Unwanted unwanted_;
  std::optional<std::uint64_t> restores_; ///< of the catalog, before the first resource
};

/// Removes what came from a peer: its nodes with all that is on them, and its trust bundle.
[[nodiscard]] Task<Outcome> remove_imported(Server& server, std::string peer);

} // namespace switchyard::peering
