#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/elements.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/instances.hpp>
#include <plugins/catalog/endpoints/nearness.hpp>
#include <plugins/catalog/endpoints/registration.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/bounded.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/registration.hpp>
#include <plugins/catalog/state/services.hpp>
#include <proto/consul/catalog.hpp>
#include <proto/consul/query.hpp>
#include <proto/consul/txn.hpp>
#include <proto/msgpack/writer.hpp>

#include <algorithm>
#include <set>

namespace switchyard::catalog {
namespace {

template <class Request>
void propose(
    Server& server,
    const CallPointer& call,
    CommandType type,
    const Request& request,
    Router::Here here) {
  server.propose(
      call,
      command(type, request),
      terms_of_write(server, request.datacenter),
      std::move(here),
      [](Call& answered, std::string_view) { reply_empty(answered); });
}

/// Agents give their node an id; what they register of other nodes has none.
void assume_alive(const Reader& state, consul::RegisterRequest& request) {
  if (!request.peer_name.empty() || request.id.empty()) return;
  const auto known = checks::get(state, request.node, checks::kSerfHealth);
  if (known && !is_lost(*known)) return;
  if (!request.checks) request.checks.emplace();
  for (const auto& check : *request.checks)
    if (check.check_id == checks::kSerfHealth) return;
  request.checks->push_back(alive(request.node));
}

/// Whether a machine comes back with another id, as one that was built anew does: it has the
/// address of the old one, which cannot be there any more.
bool replaces_node(const Reader& state, const consul::RegisterRequest& request) {
  if (!request.peer_name.empty() || request.id.empty()) return false;
  const auto before = nodes::get(state, request.node);
  return before && !before->id.empty() && fold(before->id) != fold(request.id) &&
         before->address == request.address;
}

/// Only as it is now: another registration of the new machine may have replaced it first.
consul::TxnRequest removal_of(consul::Node node, const std::string& datacenter) {
  consul::TxnRequest request;
  request.datacenter = datacenter;
  request.ops.emplace().emplace_back().node = consul::TxnNodeOp{"delete-cas", std::move(node)};
  return request;
}

void register_node(
    Server& server, const CallPointer& call, consul::RegisterRequest& request, Router::Here here) {
  prepare(request);
  if (server.config().assume_serf_health) {
    const auto machine = server.machine();
    if (!machine) return server.held_calls().take(call);
    const auto state = machine->snapshot();
    if (replaces_node(*state, request)) {
      machine->rehearse([&](Changes& dropped, std::uint64_t index, const auto& delayed) {
        Bounded bounded{dropped}; // as the transaction is, or that would be tried for ever
        deregister_node(bounded, index, request.node, delayed);
        register_all(dropped, index, request, delayed); // what is refused takes nothing away
      });
      server.host().log(
          SY_LOG_WARN,
          "a node has come back with another id, and what was registered there goes node=" +
              request.node + " id=" + request.id);
      return server.propose(
          call,
          command(
              CommandType::Txn, removal_of(*nodes::get(*state, request.node), request.datacenter)),
          terms_of_write(server, request.datacenter),
          here,
          [call, here](Call&, std::string_view) { here(call); });
    }
    assume_alive(*state, request);
  }
  propose(server, call, CommandType::Register, request, std::move(here));
}

void deregister(
    Server& server,
    const CallPointer& call,
    consul::DeregisterRequest& request,
    Router::Here here) {
  if (request.node.empty()) throw Refusal{"Must provide node"};
  propose(server, call, CommandType::Deregister, request, std::move(here));
}

void list_datacenters(Server& server, const CallPointer& call, const consul::DatacentersRequest&) {
  std::vector<std::byte> body;
  msgpack::Writer writer{body};
  writer.array(1);
  writer.string(server.config().datacenter);
  call->reply(body);
}

void list_nodes(
    const Reader& state,
    const consul::DCSpecificRequest& request,
    Interest& interest,
    consul::IndexedNodes& reply) {
  const ElementFilter<consul::Node> filter{request.filter};
  interest.keys.push_back(index_key(kNodesIndex));
  reply.index = get_index(state, kNodesIndex);
  auto nodes = nodes::list(state);
  std::erase_if(
      nodes, [&](const auto& node) { return !has_metadata(node.meta, request.node_meta_filters); });
  sort_by_nearness(state, request, nodes, [](const auto& node) { return node.node; });
  reply.nodes = nil_if_empty(std::move(nodes));
  filter.apply(reply.nodes);
}

/// Of all nodes, or of those with certain metadata.
std::vector<consul::NodeService>
services_of(const Reader& state, const consul::Map<std::string>& metadata) {
  if (!metadata || metadata->empty()) return services::list(state);
  std::vector<consul::NodeService> found;
  for (const auto& node : nodes::list(state)) {
    if (!has_metadata(node.meta, metadata)) continue;
    std::ranges::move(services::list_of_node(state, node.node), std::back_inserter(found));
  }
  return found;
}

void list_services(
    const Reader& state,
    const consul::DCSpecificRequest& request,
    Interest& interest,
    consul::IndexedServices& reply) {
  interest.keys.push_back(index_key(kServicesIndex));
  reply.index = get_index(state, kServicesIndex);
  if (request.node_meta_filters && !request.node_meta_filters->empty()) {
    interest.keys.push_back(index_key(kNodesIndex));
    reply.index = max_index(state, {kNodesIndex, kServicesIndex});
  }
  std::map<std::string, std::set<std::string>> tags;
  for (const auto& service : services_of(state, request.node_meta_filters)) {
    auto& own = tags[service.service];
    if (service.tags) own.insert(service.tags->begin(), service.tags->end());
  }
  auto& services = reply.services.emplace();
  for (const auto& [name, own] : tags)
    services[name].emplace(own.begin(), own.end());
}

void service_list(
    const Reader& state,
    const consul::DCSpecificRequest&,
    Interest& interest,
    consul::IndexedServiceList& reply) {
  interest.keys.push_back(index_key(kServicesIndex));
  reply.index = get_index(state, kServicesIndex);
  std::set<std::string> names;
  for (const auto& service : services::list(state))
    names.insert(service.service);
  auto& services = reply.services.emplace();
  for (const auto& name : names)
    services.push_back({name});
}

/// Its tags and metadata are never nil and its addresses never empty, whatever the service has.
consul::ServiceNode service_node(const consul::Node& node, const consul::NodeService& service) {
  consul::ServiceNode made;
  static_cast<consul::RaftIndex&>(made) = service;
  made.id = node.id;
  made.node = node.node;
  made.address = node.address;
  made.datacenter = node.datacenter;
  made.tagged_addresses = node.tagged_addresses;
  made.node_meta = node.meta;
  made.service_kind = service.kind;
  made.service_id = service.id;
  made.service_name = service.service;
  made.service_tags = service.tags.value_or(std::vector<std::string>{});
  made.service_address = service.address;
  if (service.tagged_addresses && !service.tagged_addresses->empty()) {
    made.service_tagged_addresses = service.tagged_addresses;
  }
  made.service_weights = service.weights.value_or(consul::Weights{});
  made.service_meta.emplace();
  if (service.meta) made.service_meta = service.meta;
  made.service_port = service.port;
  made.service_enable_tag_override = service.enable_tag_override;
  made.service_proxy = service.proxy;
  made.service_connect = service.connect;
  made.peer_name = service.peer_name;
  return made;
}

/// Those at an address: of their own, or else of their node.
Instances instances_at(const Reader& state, const std::string& address, Interest& interest) {
  Instances instances;
  instances.index = max_index(state, {kNodesIndex, kServicesIndex});
  interest.keys.push_back(index_key(kNodesIndex));
  interest.keys.push_back(index_key(kServicesIndex));
  for (const auto& node : nodes::list(state))
    for (auto& service : services::list_of_node(state, node.node)) {
      if ((service.address.empty() ? node.address : service.address) != address) continue;
      instances.found.push_back({node.node, std::move(service)});
    }
  return instances;
}

void service_nodes(
    const Reader& state,
    const consul::ServiceSpecificRequest& request,
    Interest& interest,
    consul::IndexedServiceNodes& reply) {
  if (request.service_name.empty() && request.service_address.empty()) {
    throw Refusal{"Must provide service name"};
  }
  const ElementFilter<consul::ServiceNode> filter{request.filter};
  const auto instances = request.service_address.empty()
                             ? instances_of(state, request, With::Node, interest)
                             : instances_at(state, request.service_address, interest);
  reply.index = instances.index;
  std::vector<consul::ServiceNode> found;
  for (const auto& [name, service] : instances.found) {
    const auto node = nodes::get(state, name);
    if (!node || !has_metadata(node->meta, request.node_meta_filters)) continue;
    found.push_back(service_node(*node, service));
  }
  sort_by_nearness(state, request, found, [](const auto& at) { return at.node; });
  reply.service_nodes = nil_if_empty(std::move(found));
  filter.apply(reply.service_nodes);
}

/// The node that a request is about, which may be told by the beginning of its id.
std::optional<consul::Node> node_asked(
    const Reader& state,
    const consul::NodeSpecificRequest& request,
    Interest& interest,
    std::uint64_t& index) {
  if (request.node.empty()) throw Refusal{"Must provide node"};
  interest.keys.push_back(nodes::key_of(request.node));
  auto node = nodes::look_up(state, request.node);
  if (const auto prefix = nodes::prefix_of_id(request.node)) interest.prefixes.push_back(*prefix);
  if (!node) return node;
  interest.keys.push_back(nodes::key_of(node->node));
  interest.prefixes.push_back(services::prefix_of_node(node->node));
  index = max_index(state, {kNodesIndex, kServicesIndex});
  return node;
}

void node_services(
    const Reader& state,
    const consul::NodeSpecificRequest& request,
    Interest& interest,
    consul::IndexedNodeServices& reply) {
  const ElementFilter<consul::NodeService> filter{request.filter};
  auto node = node_asked(state, request, interest, reply.index);
  if (!node) return;
  auto& found = reply.node_services.emplace();
  auto& services = found.services.emplace();
  for (auto& service : services::list_of_node(state, node->node)) {
    if (!filter.matches(service)) continue;
    const auto id = service.id;
    services.emplace(id, std::move(service));
  }
  found.node = std::move(node);
}

void node_service_list(
    const Reader& state,
    const consul::NodeSpecificRequest& request,
    Interest& interest,
    consul::IndexedNodeServiceList& reply) {
  const ElementFilter<consul::NodeService> filter{request.filter};
  auto node = node_asked(state, request, interest, reply.index);
  if (!node) return;
  auto& found = reply.node_services;
  found.services = nil_if_empty(services::list_of_node(state, node->node));
  filter.apply(found.services);
  found.node = std::move(node);
}

} // namespace

void add_catalog(Endpoints& endpoints) {
  using Size = Endpoints::Size;
  endpoints.write<consul::RegisterRequest>("Catalog.Register", register_node);
  endpoints.write<consul::DeregisterRequest>("Catalog.Deregister", deregister);
  endpoints.anywhere<consul::DatacentersRequest>("Catalog.ListDatacenters", list_datacenters);
  endpoints.read<consul::DCSpecificRequest, consul::IndexedNodes>(
      "Catalog.ListNodes", Size::Large, list_nodes);
  endpoints.read<consul::DCSpecificRequest, consul::IndexedServices>(
      "Catalog.ListServices", Size::Large, list_services);
  endpoints.read<consul::DCSpecificRequest, consul::IndexedServiceList>(
      "Catalog.ServiceList", Size::Large, service_list);
  endpoints.read<consul::ServiceSpecificRequest, consul::IndexedServiceNodes>(
      "Catalog.ServiceNodes", Size::Large, service_nodes);
  endpoints.read<consul::NodeSpecificRequest, consul::IndexedNodeServices>(
      "Catalog.NodeServices", Size::Large, node_services);
  endpoints.read<consul::NodeSpecificRequest, consul::IndexedNodeServiceList>(
      "Catalog.NodeServiceList", Size::Large, node_service_list);
}

} // namespace switchyard::catalog
