#include <switchyard/bytes.hpp>

#include <plugins/catalog/grpc/services.hpp>
#include <plugins/catalog/state/nodes.hpp>

#include <consul/serverdiscovery.pb.h>

#include <algorithm>
#include <chrono>
#include <consul_serverdiscovery.descriptors.h>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog {
namespace {

using namespace hashicorp::consul::serverdiscovery;

// Raft tells nobody when its servers have become others.
constexpr std::chrono::seconds kVotersInterval{1};

/// Without port, and without the brackets of IPv6.
std::string host_of(std::string_view address) {
  auto host = address.substr(0, address.rfind(':'));
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return std::string{host};
}

/// Where other datacenters reach a server, if its node says so.
std::string wan_address_of(const Reader& state, const std::string& id) {
  auto node = nodes::get_by_id(state, id);
  if (!node) node = nodes::get(state, id);
  if (!node || !node->tagged_addresses) return {};
  const auto found = node->tagged_addresses->find("wan");
  return found == node->tagged_addresses->end() ? std::string{} : found->second;
}

/// The voters, by id; their versions are not known here. No servers before raft says any, nor
/// for `wan` while the state is closed: theirs would be the wrong addresses.
WatchServersResponse servers_of(const Server& server, bool wan) {
  std::vector<std::pair<std::string, std::string>> voters;
  static_cast<void>(server.raft().state([&](const sy_raft_state& state) {
    for (const auto& each : std::span{state.servers, state.server_count})
      if (each.voter != 0) voters.emplace_back(view(each.id), host_of(view(each.address)));
  }));
  std::ranges::sort(voters);
  WatchServersResponse response;
  const auto machine = server.machine();
  if (wan && !machine) return response;
  for (const auto& [id, address] : voters) {
    const auto other = wan ? wan_address_of(*machine->snapshot(), id) : std::string{};
    auto& found = *response.add_servers();
    found.set_id(id);
    found.set_address(other.empty() ? address : other);
  }
  return response;
}

/// All servers at once, and again whenever they are others.
Task<GrpcStatus>
watch_servers(Server& server, Streams& streams, GrpcCall& call, WatchServersRequest request) {
  const Streams::Stream stream{streams, call};
  std::string sent;
  while (!stream.over()) {
    auto servers = servers_of(server, request.wan()).SerializeAsString();
    if (!servers.empty() && servers != sent) {
      if (co_await call.send(servers)) break;
      sent = std::move(servers);
    }
    const auto alarm = server.workers().at(
        Workers::Clock::now() + kVotersInterval, [signal = stream.signal()] { signal->give(); });
    co_await *stream.signal();
    server.workers().cancel(alarm);
  }
  co_return stream.status();
}

} // namespace

GrpcService server_discovery(Server& server, Streams& streams) {
  GrpcMethods methods{Streams::kRequestMax};
  methods.server_streaming<WatchServersRequest>(
      "WatchServers", [&server, &streams](GrpcCall& call, WatchServersRequest request) {
        return watch_servers(server, streams, call, std::move(request));
      });
  return {
      server.host(),
      "hashicorp.consul.serverdiscovery.ServerDiscoveryService",
      SY_GRPC_ON_EXTERNAL,
      std::move(methods),
      std::as_bytes(std::span{consul_serverdiscovery_descriptors}),
      [&streams](const sy_grpc_call* call) { streams.cancel(call); }};
}

} // namespace switchyard::catalog
