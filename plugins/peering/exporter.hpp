#pragma once

#include <plugins/peering/exported.hpp>
#include <plugins/peering/server.hpp>
#include <proto/peerstream/exchange.hpp>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace switchyard::peering {

/// Tells one peer what is shared with it. Its thread is the server's.
class Exporter {
public:
  /// `peer` is the name of the peering here. `server` outlives this.
  Exporter(Server& server, std::string peer) : server_{server}, peer_{std::move(peer)} {}

  /// Offers what has changed since the last time. Throws Failure when it cannot be read now.
  [[nodiscard]] Task<> offer_changes(peerstream::Exchange& exchange);

  /// Names of services, as they were offered last.
  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }

private:
  /// When a service has changed last.
  struct Indexes {
    std::uint64_t own = 0;
    std::uint64_t aside = 0; ///< in a way that leaves its own as it is
  };

  struct Known {
    Indexes indexes;      ///< when it was read
    bool typical = false; ///< some instances are no proxies and no gateways
    bool unfit = false;   ///< its name: it would end the stream, again and again
  };

  [[nodiscard]] static Indexes indexes_of(const Records& records, const std::string& name);
  void read_exports();
  [[nodiscard]] bool shares(const std::string& name);
  void complain(const std::string& what, const std::string& service) const;
  Task<> offer_services(peerstream::Exchange& exchange);
  Task<> offer_service(peerstream::Exchange& exchange, std::string name, Known& known);

  Server& server_;
  const std::string peer_;
  Exported exported_;
  std::uint64_t entries_ = 0; ///< the index of config entries when that was read
  std::map<std::string, Known> known_;
  std::uint64_t services_ = 0; ///< the index of all services up to which `known_` is looked at
  std::set<std::string> every_name_; ///< of the services then, if all are shared
  std::vector<std::string> names_;
  bool too_many_ = false; ///< for one message
};

} // namespace switchyard::peering
