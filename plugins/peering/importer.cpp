#include <plugins/peering/decoded.hpp>
#include <plugins/peering/exported.hpp>
#include <plugins/peering/importer.hpp>
#include <proto/consul/catalog.hpp>
#include <proto/consul/health.hpp>
#include <proto/consul/query.hpp>
#include <proto/settings/address.hpp>
#include <proto/x509/certificate.hpp>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

namespace switchyard::peering {
namespace {

using hashicorp::consul::internal::peerstream::ExportedService;
using hashicorp::consul::internal::peerstream::ExportedServiceList;

// Of roots, and of addresses: they are in records that are read often, and written whole.
constexpr std::size_t kRecordMax = 64 * 1024;

// Instances whose nodes would be read so often are written anew, and not compared.
constexpr std::size_t kRepeatedMax = 32U << 20;

template <class Request>
Request request_at(const std::string& peer) {
  Request request;
  request.peer_name = peer;
  request.allow_stale = true; // this server leads, and reads what it has
  return request;
}

consul::DeregisterRequest node_at(const std::string& peer, const std::string& name) {
  consul::DeregisterRequest request;
  request.node = name;
  request.peer_name = peer;
  return request;
}

/// Instances of which nothing is known but where they are.
std::vector<consul::CheckServiceNode> bare_instances(const Records::Places& places) {
  std::vector<consul::CheckServiceNode> instances;
  for (const auto& [node, ids] : places.ids) {
    for (const auto& id : ids) {
      auto& instance = instances.emplace_back();
      instance.node.emplace().node = node;
      instance.service.emplace().id = id;
    }
  }
  return instances;
}

bool same(messages::PeeringTrustBundle kept, const messages::PeeringTrustBundle& told) {
  kept.set_createindex(told.createindex());
  kept.set_modifyindex(told.modifyindex());
  return kept.SerializeAsString() == told.SerializeAsString();
}

} // namespace

/// Deregisters them, and with the last service of a node the node, in one: nobody would look for
/// one that was left.
Task<Outcome> Importer::deregister(std::vector<consul::DeregisterRequest> gone) {
  std::map<std::string, std::vector<consul::DeregisterRequest>> by_node;
  for (auto& request : gone)
    by_node[request.node].push_back(std::move(request));
  gone.clear();
  for (auto& [name, requests] : by_node) {
    co_await server_.pause({}); // there may be thousands, and other streams have this thread too
    if (unwanted_()) co_return Outcome{SY_CANCELLED, "the stream has ended"};
    std::set<std::string> ids;
    for (const auto& request : requests)
      ids.insert(fold(request.service_id));
    if (server_.records().has_other_services(peer_, name, ids)) {
      std::ranges::move(requests, std::back_inserter(gone));
    } else {
      gone.push_back(node_at(peer_, name));
    }
  }
  co_return co_await server_.propose(CommandType::Deregister, gone, unwanted_);
}

/// Deregisters instances of other services whose ids these take: they would inherit the checks.
Task<Outcome> Importer::vacate(const std::vector<consul::RegisterRequest>& coming) {
  std::vector<consul::DeregisterRequest> gone;
  for (const auto& request : coming) {
    co_await server_.pause({});
    if (unwanted_()) co_return Outcome{SY_CANCELLED, "the stream has ended"};
    const auto& service = *request.service;
    if (server_.records().is_of_another(peer_, request.node, service.id, service.service))
      gone.emplace_back(node_at(peer_, request.node)).service_id = service.id;
  }
  co_return co_await deregister(std::move(gone));
}

Task<Outcome> Importer::apply(peerstream::Exchange::Arrival arrival) {
  if (!restores_) {
    if (auto outcome = co_await server_.barrier(); !outcome) co_return outcome;
    restores_ = server_.records().restores();
  }
  co_return co_await apply_of_its_kind(std::move(arrival));
}

Task<Outcome> Importer::apply_of_its_kind(peerstream::Exchange::Arrival arrival) {
  switch (arrival.key.kind) {
  case peerstream::Kind::Service:
    return apply_service(std::move(arrival.key.name), std::move(arrival.content));
  case peerstream::Kind::ServiceList: return apply_names(std::move(arrival.content));
  case peerstream::Kind::TrustBundle: return apply_bundle(std::move(arrival.content));
  case peerstream::Kind::ServerAddresses: return apply_addresses(std::move(arrival.content));
  }
  throw Failure{SY_INVALID, "a resource of no known kind"};
}

Task<Outcome> Importer::apply_service(std::string name, std::string content) {
  const Decoded<ExportedService> message{content};
  if (!message.outcome()) co_return message.outcome();
  if (const auto problem = problem_of(*message, name); !problem.empty())
    co_return Outcome{SY_INVALID, problem};
  const auto places = server_.records().imported_places(peer_, name);
  std::vector<consul::CheckServiceNode> before;
  if (message->nodes().empty() || places.repeated > kRepeatedMax) {
    before = bare_instances(places);
  } else {
    auto request = request_at<consul::ServiceSpecificRequest>(peer_);
    request.service_name = name;
    auto [read, reply] =
        co_await server_.call<consul::IndexedCheckServiceNodes>("Health.ServiceNodes", request);
    if (!read) co_return read;
    if (reply.nodes) before = *std::move(reply.nodes);
  }
  auto changes = difference(peer_, before, *message);
  if (auto vacated = co_await vacate(changes.registrations); !vacated) co_return vacated;
  const auto outcome =
      co_await server_.propose(CommandType::Register, changes.registrations, unwanted_);
  if (!outcome) co_return outcome;
  const auto removed = co_await deregister(std::move(changes.deregistrations));
  if (!removed || changes.too_large == 0) co_return removed;
  co_return Outcome{
      SY_INVALID,
      "instances of more than 128 KiB are left out: " + std::to_string(changes.too_large)};
}

/// Services that are shared no more go.
Task<Outcome> Importer::apply_names(std::string content) {
  const Decoded<ExportedServiceList> message{content};
  if (!message.outcome()) co_return message.outcome();
  const auto request = request_at<consul::DCSpecificRequest>(peer_);
  const auto [read, reply] =
      co_await server_.call<consul::IndexedServiceList>("Catalog.ServiceList", request);
  if (!read) co_return read;
  if (!reply.services) co_return Outcome{};
  std::set<std::string> gone; // not of the list, which may have millions
  for (const auto& service : *reply.services)
    gone.insert(fold(service.name));
  for (const auto& name : message->services()) {
    gone.erase(fold(name));
    gone.erase(fold(name) + std::string{kSidecarSuffix});
  }
  for (const auto& name : gone) {
    if (auto outcome = co_await apply_service(name, {}); !outcome) co_return outcome;
  }
  co_return Outcome{};
}

Task<Outcome> Importer::apply_bundle(std::string content) {
  messages::PeeringTrustBundleWriteRequest request;
  auto& bundle = *request.mutable_peeringtrustbundle();
  if (content.size() > kRecordMax) co_return Outcome{SY_INVALID, "it has more than 64 KiB"};
  if (!bundle.ParseFromString(content)) co_return Outcome{SY_INVALID, "it does not decode"};
  for (const auto& root : bundle.rootpems())
    if (!x509::is_certificate(root))
      co_return Outcome{SY_INVALID, "one of its roots is no certificate"};
  bundle.set_peername(peer_);
  bundle.clear_partition();
  if (const auto kept = server_.records().bundle(peer_); !kept || !same(*kept, bundle)) {
    const auto outcome = co_await server_.propose(CommandType::TrustBundleWrite, request);
    if (!outcome) co_return outcome;
  }
  // What the other side's certificate is verified with, so that its roots can be others some day.
  const std::function change = [&bundle](messages::Peering& peering) {
    if (!dials(peering) || peering.peercapems().empty() || bundle.rootpems().empty()) return;
    auto& roots = *peering.mutable_peercapems() = bundle.rootpems();
    for (auto& root : roots)
      if (!root.ends_with('\n')) root.push_back('\n');
  };
  co_return co_await amend(change);
}

Task<Outcome> Importer::apply_addresses(std::string content) {
  messages::PeeringServerAddresses message;
  if (content.size() > kRecordMax) co_return Outcome{SY_INVALID, "it has more than 64 KiB"};
  if (!message.ParseFromString(content)) co_return Outcome{SY_INVALID, "it does not decode"};
  if (!std::ranges::all_of(message.addresses(), &settings::is_address))
    co_return Outcome{SY_INVALID, "one of them is no address"};
  const std::function change = [&message](messages::Peering& peering) {
    *peering.mutable_peerserveraddresses() = message.addresses();
  };
  co_return co_await amend(change);
}

/// Writes the record of the peering, if `change` makes its roots or addresses others.
Task<Outcome> Importer::amend(std::function<void(messages::Peering&)> change) {
  const auto turn = co_await server_.rewrite();
  if (server_.leaves()) co_return Outcome{SY_AGAIN, "this version of the plugin goes"};
  const auto before = server_.records().peering(id_);
  if (!before) co_return Outcome{SY_INVALID, "there is no such peering"};
  if (before->peerid() != remote_id_)
    co_return Outcome{SY_INVALID, "the peering is one with another cluster now"};
  messages::PeeringWriteRequest write;
  auto& peering = *write.mutable_peering() = *before;
  change(peering);
  if (std::ranges::equal(peering.peercapems(), before->peercapems()) &&
      std::ranges::equal(peering.peerserveraddresses(), before->peerserveraddresses()))
    co_return Outcome{};
  co_return co_await server_.propose(CommandType::PeeringWrite, write);
}

Task<Outcome> remove_imported(Server& server, std::string peer) {
  if (auto outcome = co_await server.barrier(); !outcome) co_return outcome;
  std::vector<consul::DeregisterRequest> gone;
  for (const auto& name : server.records().imported_nodes(peer))
    gone.push_back(node_at(peer, name));
  if (const auto outcome = co_await server.propose(CommandType::Deregister, gone); !outcome)
    co_return outcome;
  if (!server.records().bundle(peer)) co_return Outcome{};
  messages::PeeringTrustBundleDeleteRequest bundle;
  bundle.set_name(peer);
  co_return co_await server.propose(CommandType::TrustBundleDelete, bundle);
}

} // namespace switchyard::peering
