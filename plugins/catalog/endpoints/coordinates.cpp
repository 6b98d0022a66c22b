#include <plugins/catalog/endpoints/elements.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/coordinates.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <proto/consul/coordinate.hpp>
#include <proto/consul/distance.hpp>
#include <proto/consul/query.hpp>
#include <proto/msgpack/writer.hpp>

namespace switchyard::catalog {
namespace {

/// Answered at once: it is in the state some seconds later.
void update(
    Server& server,
    const CallPointer& call,
    consul::CoordinateUpdateRequest& request,
    Router::Here) {
  const auto refused = consul::refuse_coordinate(request.coord);
  if (!refused.empty()) throw Refusal{std::string{refused}};
  constexpr std::size_t kNamesMax = 4096; // those of a period wait here, and go in one command
  if (request.node.size() + request.segment.size() > kNamesMax)
    throw Refusal{"the names of node and segment are too long"};
  server.coordinate_updates().add({request.node, request.segment, request.coord});
  server.found_alive(request.node);
  reply_empty(*call);
}

/// Where the servers of each datacenter are, seen from the others. There is only this one, so all
/// are where serf lets a server begin.
void list_wan_coordinates(
    Server& server, const CallPointer& call, const consul::DatacentersRequest&) {
  constexpr std::size_t kDimensions = 8;
  consul::DatacenterMap map;
  map.datacenter = server.config().datacenter;
  map.area_id = "wan";
  auto& servers = map.coordinates.emplace();
  const auto status = server.raft().state([&](const sy_raft_state& state) {
    for (const auto& each : std::span{state.servers, state.server_count}) {
      const consul::NetworkCoordinate begin{0, 1.5, 1e-5, std::vector<double>(kDimensions)};
      servers.push_back({std::string{view(each.id)}, "", begin});
    }
  });
  if (status != SY_OK) {
    return server.router().again_here(
        call, [&server](const CallPointer& at) { list_wan_coordinates(server, at, {}); });
  }
  for (auto& each : servers)
    each.node = server.name_of(each.node);
  std::vector<std::byte> body;
  msgpack::Writer{body}.array(1);
  consul::encode(map, body);
  call->reply(body);
}

void list_nodes(
    const Reader& state,
    const consul::DCSpecificRequest&,
    Interest& interest,
    consul::IndexedCoordinates& reply) {
  interest.keys.push_back(index_key(kCoordinatesIndex));
  reply.index = get_index(state, kCoordinatesIndex);
  reply.coordinates = nil_if_empty(coordinates::list(state));
}

void node(
    const Reader& state,
    const consul::NodeSpecificRequest& request,
    Interest& interest,
    consul::IndexedCoordinates& reply) {
  interest.prefixes.push_back(coordinates::prefix_of_node(request.node));
  reply.index = get_index(state, kCoordinatesIndex);
  reply.coordinates = nil_if_empty(coordinates::list_of_node(state, request.node));
}

} // namespace

void add_coordinates(Endpoints& endpoints) {
  using Size = Endpoints::Size;
  endpoints.write<consul::CoordinateUpdateRequest>("Coordinate.Update", update);
  endpoints.anywhere<consul::DatacentersRequest>(
      "Coordinate.ListDatacenters", list_wan_coordinates);
  endpoints.read<consul::DCSpecificRequest, consul::IndexedCoordinates>(
      "Coordinate.ListNodes", Size::Large, list_nodes);
  endpoints.read<consul::NodeSpecificRequest, consul::IndexedCoordinates>(
      "Coordinate.Node", Size::Small, node);
}

} // namespace switchyard::catalog
