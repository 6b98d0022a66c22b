#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/autopilot.hpp>
#include <proto/bexpr/literal.hpp>
#include <proto/consul/query.hpp>
#include <proto/consul/server.hpp>

#include <algorithm>
#include <span>
#include <vector>

namespace switchyard::catalog {
namespace {

constexpr std::string_view kRaftProtocol = "3"; // servers have ids

/// Nothing while raft is being swapped.
std::optional<std::vector<consul::RaftServer>> servers_of(const Server& server) {
  std::vector<consul::RaftServer> servers;
  const auto status = server.raft().state([&](const sy_raft_state& state) {
    for (const auto& peer : std::span{state.servers, state.server_count}) {
      auto& one = servers.emplace_back();
      one.id = view(peer.id);
      one.address = view(peer.address);
      one.leader = one.id == view(state.leader_id);
      one.protocol_version = kRaftProtocol;
      one.voter = peer.voter != 0;
    }
  });
  if (status != SY_OK) return std::nullopt;
  for (auto& one : servers)
    one.node = server.name_of(one.id);
  return servers;
}

void raft_configuration(Server& server, const CallPointer& call, const consul::DCSpecificRequest&) {
  consul::RaftConfigurationResponse reply;
  reply.servers = servers_of(server);
  if (reply.servers) return reply_structure(*call, reply);
  server.router().again_here(
      call, [&server](const CallPointer& at) { raft_configuration(server, at, {}); });
}

/// `what` is the name of `field` in the sentence for one that is not there.
void remove_peer(
    Server& server,
    const CallPointer& call,
    const consul::RaftRemovePeerRequest& request,
    const Router::Here& here,
    std::string_view what,
    std::string consul::RaftServer::*field,
    const std::string& wanted) {
  const auto servers = servers_of(server);
  const auto terms = terms_of_write(server, request.datacenter);
  if (!servers) return server.router().again(call, terms, here);
  const auto found = std::ranges::find(*servers, wanted, field);
  if (found == servers->end()) {
    throw Refusal{
        std::string{what} + " " + bexpr::quote(wanted) +
        " was not found in the Raft configuration"};
  }
  server.remove_peer(call, found->id, terms, here);
}

void remove_by_address(
    Server& server,
    const CallPointer& call,
    consul::RaftRemovePeerRequest& request,
    Router::Here here) {
  remove_peer(
      server, call, request, here, "address", &consul::RaftServer::address, request.address);
}

void remove_by_id(
    Server& server,
    const CallPointer& call,
    consul::RaftRemovePeerRequest& request,
    Router::Here here) {
  remove_peer(server, call, request, here, "id", &consul::RaftServer::id, request.id);
}

void get_autopilot(Server& server, const CallPointer& call, const consul::DCSpecificRequest&) {
  const auto machine = server.machine();
  const auto config = machine ? autopilot::get(*machine->snapshot()) : std::nullopt;
  if (!config) throw Refusal{"autopilot config not initialized yet"};
  reply_structure(*call, *config);
}

/// As Consul's, says false unless it was to compare.
void set_autopilot(
    Server& server,
    const CallPointer& call,
    consul::AutopilotSetConfigRequest& request,
    Router::Here here) {
  server.propose(
      call,
      command(CommandType::Autopilot, request),
      terms_of_write(server, request.datacenter),
      std::move(here),
      [compared = request.cas](Call& answered, std::string_view answer) {
        if (!compared) return reply_boolean(answered, false);
        answered.reply(std::as_bytes(std::span{answer}));
      });
}

/// Only the leader knows.
void server_health(
    Server& server,
    const CallPointer& call,
    consul::DCSpecificRequest& request,
    Router::Here here) {
  const auto looked = server.peers().has_looked();
  auto reply = server.peers().health();
  const auto now = Call::Clock::now();
  const auto may_wait = now < call->hold(server.config().rpc_hold_timeout, now);
  if ((!looked && may_wait) || reply.servers->empty())
    return server.router().again(call, terms_of_write(server, request.datacenter), std::move(here));
  for (auto& peer : *reply.servers)
    peer.name = server.name_of(peer.id);
  reply_structure(*call, reply);
}

} // namespace

void add_operator(Endpoints& endpoints) {
  endpoints.look<consul::DCSpecificRequest>("Operator.RaftGetConfiguration", raft_configuration);
  endpoints.write<consul::RaftRemovePeerRequest>(
      "Operator.RaftRemovePeerByAddress", remove_by_address);
  endpoints.write<consul::RaftRemovePeerRequest>("Operator.RaftRemovePeerByID", remove_by_id);
  endpoints.look<consul::DCSpecificRequest>("Operator.AutopilotGetConfiguration", get_autopilot);
  endpoints.write<consul::AutopilotSetConfigRequest>(
      "Operator.AutopilotSetConfiguration", set_autopilot);
  endpoints.write<consul::DCSpecificRequest>("Operator.ServerHealth", server_health);
}

} // namespace switchyard::catalog
