#include <plugins/peering/addresses.hpp>
#include <plugins/peering/exported.hpp>
#include <plugins/peering/exporter.hpp>
#include <plugins/peering/identity.hpp>
#include <plugins/peering/target.hpp>
#include <proto/consul/catalog.hpp>
#include <proto/consul/query.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace switchyard::peering {
namespace {

using peerstream::Kind;

/// What goes with a service in its message, at most.
constexpr std::uint64_t kAround = 4096;

/// Of a name that is too long, in the log.
constexpr std::size_t kShown = 128;

/// The catalog takes any bytes for a text, and Protobuf only UTF-8.
template <class Message>
bool decodes(const Message& message) {
  return Message{}.ParseFromString(message.SerializeAsString());
}

bool is_name(const std::string& service) {
  hashicorp::consul::internal::peerstream::ExportedServiceList list;
  list.add_services(service);
  return service.size() <= peerstream::Exchange::kIdMax && decodes(list);
}

/// All names of services here, but that of the servers.
Task<std::set<std::string>> every_name(Server& server) {
  consul::DCSpecificRequest request;
  request.allow_stale = true; // this server leads, and reads what it has
  const auto [read, reply] =
      co_await server.call<consul::IndexedServiceList>("Catalog.ServiceList", request);
  if (!read) throw Failure{read.status, "services cannot be listed: " + read.error};
  std::set<std::string> names;
  if (reply.services) {
    for (const auto& service : *reply.services)
      names.insert(service.name);
  }
  std::erase_if(names, [](const std::string& name) { return fold(name) == "consul"; });
  co_return names;
}

} // namespace

Task<> Exporter::offer_changes(peerstream::Exchange& exchange) {
  co_await offer_services(exchange);
  if (const auto authority = authority_of(server_); authority && server_.config().tls) {
    messages::PeeringTrustBundle bundle;
    bundle.set_trustdomain(authority->trust_domain);
    bundle.add_rootpems(authority->root.certificate);
    bundle.set_exportedpartition("default");
    exchange.offer({Kind::TrustBundle}, peerstream::encode_resource(bundle));
  }
  const auto addresses = co_await addresses_of(server_);
  if (addresses.empty()) co_return;
  messages::PeeringServerAddresses message;
  message.mutable_addresses()->Assign(addresses.begin(), addresses.end());
  exchange.offer({Kind::ServerAddresses}, peerstream::encode_resource(message));
}

Task<> Exporter::offer_services(peerstream::Exchange& exchange) {
  const auto& records = server_.records();
  read_exports();
  const auto exported = exported_;
  const auto services = records.index_of("services"); // before: a change comes again
  auto names = exported.names;
  if (exported.all) {
    if (services != services_ || every_name_.empty()) every_name_ = co_await every_name(server_);
    names.insert(every_name_.begin(), every_name_.end());
  } else {
    every_name_.clear(); // services change unseen from now on
  }
  for (const auto& name : names) {
    if (exchange.end()) co_return; // or each stream that opens and ends would read all of them
    const auto [at, first] = known_.try_emplace(name);
    auto& known = at->second;
    if (first && !is_name(name)) {
      complain("a service has a name that no peer takes", name.substr(0, kShown));
      known.unfit = true;
    }
    if (known.unfit) continue;
    const auto now = indexes_of(records, name);
    if (now.own == 0 || now.own != known.indexes.own || now.aside != known.indexes.aside)
      co_await offer_service(exchange, name, known);
  }
  services_ = services;
  std::erase_if(known_, [&](const auto& each) {
    if (names.contains(each.first)) return false;
    exchange.withdraw({Kind::Service, each.first});
    return true;
  });

  hashicorp::consul::internal::peerstream::ExportedServiceList message;
  names_.clear();
  for (const auto& [name, known] : known_) {
    if (known.unfit || (!known.typical && !exported.names.contains(name))) continue;
    names_.push_back(name);
    message.add_services(name);
  }
  const bool too_many = message.ByteSizeLong() > kMessageMax - kAround;
  if (!too_many) exchange.offer({Kind::ServiceList}, peerstream::encode_resource(message));
  if (!std::exchange(too_many_, too_many) && too_many)
    complain("the names of services are too many for a peer, which removes none any more", "*");
}

void Exporter::read_exports() {
  entries_ = server_.records().index_of("config-entries"); // before: a change comes again
  exported_ = exported_to(server_.records().exported_services(), peer_);
}

/// Now: a pass over thousands of services takes seconds, in which one may be taken back.
bool Exporter::shares(const std::string& name) {
  if (server_.records().index_of("config-entries") != entries_) read_exports();
  return exported_.all || exported_.names.contains(name);
}

void Exporter::complain(const std::string& what, const std::string& service) const {
  server_.host().log(SY_LOG_ERROR, what + " peer=" + peer_ + " service=" + service);
}

Exporter::Indexes Exporter::indexes_of(const Records& records, const std::string& name) {
  return {records.index_of("service." + name), records.index_of("service_renamed." + name)};
}

Task<> Exporter::offer_service(peerstream::Exchange& exchange, std::string name, Known& known) {
  const auto indexes = indexes_of(server_.records(), name); // before: a change comes again
  consul::ServiceSpecificRequest request;
  request.service_name = name;
  request.allow_stale = true;
  const auto [read, reply] =
      co_await server_.call<consul::IndexedCheckServiceNodes>("Health.ServiceNodes", request);
  if (!read) throw Failure{read.status, "a service cannot be read: " + read.error};
  if (!shares(name)) co_return; // the next pass withdraws it
  auto message = exported(reply.nodes.value_or(std::vector<consul::CheckServiceNode>{}));
  if (!decodes(message)) {
    auto& nodes = *message.mutable_nodes();
    const auto undecodable = [](const auto& node) { return !decodes(node); };
    nodes.erase(std::remove_if(nodes.begin(), nodes.end(), undecodable), nodes.end());
    complain("instances with a text that is no UTF-8 are left out", name);
  }
  // An instance that has had another name meanwhile may have left the service over there, too. So
  // do all by a list without its name, which may overtake this.
  const bool unlisted = known.typical && message.nodes().empty() && !exported_.names.contains(name);
  if (unlisted || indexes.aside != known.indexes.aside) exchange.withdraw({Kind::Service, name});
  const auto size = message.ByteSizeLong();
  if (size > kMessageMax - kAround) { // the stream would end by it, again and again
    complain(
        "a service is too large for a peer, which keeps what it has of it",
        name + " bytes=" + std::to_string(size));
  } else {
    exchange.offer({Kind::Service, name}, peerstream::encode_resource(message));
  }
  known = {.indexes = indexes, .typical = message.nodes_size() != 0};
}

} // namespace switchyard::peering
