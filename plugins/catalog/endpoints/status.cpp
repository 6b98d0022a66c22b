#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <proto/consul/duration.hpp>
#include <proto/consul/query.hpp>
#include <proto/consul/server.hpp>
#include <proto/msgpack/writer.hpp>

namespace switchyard::catalog {
namespace {

void leader(Server& server, const CallPointer& call, const consul::DCSpecificRequest& request) {
  if (!is_here(server, call, request.datacenter)) return;
  const auto& told = server.leadership(); // between two commands, of which one may take long
  if (told.in_doubt()) {
    return server.router().again_here(
        call, [&server](const CallPointer& at) { leader(server, at, {}); });
  }
  const auto other = told.ever() ? server.router().other_leader() : std::string{};
  reply_string(*call, other.empty() ? told.leader().address : other);
}

void peers(Server& server, const CallPointer& call, const consul::DCSpecificRequest& request) {
  if (!is_here(server, call, request.datacenter)) return;
  std::vector<std::byte> body;
  msgpack::Writer writer{body};
  const auto status = server.raft().state([&](const sy_raft_state& state) {
    writer.array(static_cast<std::uint32_t>(state.server_count));
    for (const auto& peer : std::span{state.servers, state.server_count})
      writer.string(view(peer.address));
  });
  if (status == SY_OK) return call->reply(body);
  server.router().again_here(call, [&server](const CallPointer& at) { peers(server, at, {}); });
}

void raft_stats(
    Server& server, const CallPointer& call, const consul::ServerStatsRequest& request) {
  consul::ServerStats stats;
  if (request.software) stats.software = "switchyard";
  stats.last_contact = "never";
  const auto status = server.raft().state([&](const sy_raft_state& state) {
    if (state.role == SY_RAFT_LEADER) {
      stats.last_contact = "0";
    } else if (server.leadership().ever()) {
      stats.last_contact = consul::format_duration(last_contact(state));
    }
    stats.last_term = state.term;
    stats.last_index = state.last_index;
  });
  if (status == SY_OK) return reply_structure(*call, stats);
  server.router().again_here(
      call, [&server, request](const CallPointer& at) { raft_stats(server, at, request); });
}

} // namespace

void add_status(Endpoints& endpoints) {
  endpoints.anywhere<consul::DCSpecificRequest>("Status.Leader", leader);
  endpoints.anywhere<consul::DCSpecificRequest>("Status.Peers", peers);
  endpoints.anywhere<consul::ServerStatsRequest>("Status.RaftStats", raft_stats);
}

} // namespace switchyard::catalog
