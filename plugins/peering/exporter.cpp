#include <plugins/peering/addresses.hpp>
#include <plugins/peering/exported.hpp>
#include <plugins/peering/exporter.hpp>
#include <plugins/peering/identity.hpp>
#include <plugins/peering/target.hpp>
#include <proto/consul/catalog.hpp>
#include <proto/consul/query.hpp>

#include <set>

namespace switchyard::peering {
namespace {

using peerstream::Kind;

/// What goes with a service in its message, at most.
constexpr std::uint64_t kAround = 4096;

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
  const auto exported = exported_to(server_.records().exported_services(), peer_);
  const auto& records = server_.records();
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
    auto& known = known_[name];
    const auto index = records.index_of("service." + name);
    // An instance that takes another name leaves the index of the old one as it is.
    const bool as_many = services == services_ || records.instances_of(name) == known.instances;
    if (index == 0 || index != known.index || !as_many)
      known = co_await offer_service(exchange, name);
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
    if (!known.typical && !exported.names.contains(name)) continue;
    names_.push_back(name);
    message.add_services(name);
  }
  exchange.offer({Kind::ServiceList}, peerstream::encode_resource(message));
}

Task<Exporter::Known> Exporter::offer_service(peerstream::Exchange& exchange, std::string name) {
  const auto index = server_.records().index_of("service." + name); // before: a change comes again
  const auto instances = server_.records().instances_of(name);
  consul::ServiceSpecificRequest request;
  request.service_name = name;
  request.allow_stale = true;
  const auto [read, reply] =
      co_await server_.call<consul::IndexedCheckServiceNodes>("Health.ServiceNodes", request);
  if (!read) throw Failure{read.status, "a service cannot be read: " + read.error};
  const auto message = exported(reply.nodes.value_or(std::vector<consul::CheckServiceNode>{}));
  const auto size = message.ByteSizeLong();
  if (size > kMessageMax - kAround) { // the stream would end by it, again and again
    server_.host().log(
        SY_LOG_ERROR,
        "a service is too large for a peer, which keeps what it has of it peer=" + peer_ +
            " service=" + name + " bytes=" + std::to_string(size));
  } else {
    exchange.offer({Kind::Service, name}, peerstream::encode_resource(message));
  }
  co_return Known{index, instances, message.nodes_size() != 0};
}

} // namespace switchyard::peering
