#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/elements.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/state/uuid.hpp>
#include <proto/consul/duration.hpp>
#include <proto/consul/query.hpp>
#include <proto/consul/session.hpp>

namespace switchyard::catalog {
namespace {

constexpr std::chrono::nanoseconds kTtlMax = std::chrono::hours{24};

void refuse_ttl(const Config& config, const std::string& text) {
  if (text.empty()) return;
  const auto ttl = consul::parse_duration(text);
  if (!ttl) throw Refusal{"Session TTL '" + text + "' invalid: " + ttl.error().sentence};
  if (*ttl == ttl->zero() || (*ttl >= config.session_ttl_min && *ttl <= kTtlMax)) return;
  throw Refusal{
      "Invalid Session TTL '" + std::to_string(ttl->count()) + "', must be between [" +
      consul::format_duration(config.session_ttl_min) + "=" + consul::format_duration(kTtlMax) +
      "]"};
}

void prepare_session(const Config& config, const std::string& op, consul::Session& session) {
  if (op == "destroy" && session.id.empty()) throw Refusal{"Must provide ID"};
  if (op == "create" && session.node.empty()) throw Refusal{"Must provide Node"};
  if (session.behavior.empty()) session.behavior = "release";
  if (session.behavior != "release" && session.behavior != "delete") {
    throw Refusal{"Invalid Behavior setting '" + session.behavior + "'"};
  }
  refuse_ttl(config, session.ttl);
  if (op == "create") session.id = make_uuid(); // before it is in the log: the same everywhere
}

void apply(
    Server& server, const CallPointer& call, consul::SessionRequest& request, Router::Here here) {
  auto& session = request.session;
  prepare_session(server.config(), request.op, session);
  server.propose(
      call,
      command(CommandType::Session, request),
      terms_of_write(server, request.datacenter),
      std::move(here),
      [&server, op = request.op, id = session.id, ttl = session.ttl](
          Call& answered, std::string_view answer) {
        if (op == "create") {
          server.session_timers().restart(id, ttl);
          return answered.reply(std::as_bytes(std::span{answer}));
        }
        server.session_timers().stop(id);
        reply_string(answered, "");
      });
}

/// Before Consul 1.7 it had another name.
const std::string& id_of(const consul::SessionSpecificRequest& request) {
  return request.session_id.empty() ? request.session : request.session_id;
}

void get(
    const Reader& state,
    const consul::SessionSpecificRequest& request,
    Interest& interest,
    consul::IndexedSessions& reply) {
  interest.keys.push_back(sessions::key_of(id_of(request)));
  reply.index = get_index(state, kSessionsIndex);
  if (auto session = sessions::get(state, id_of(request))) {
    reply.sessions.emplace().push_back(*std::move(session));
  }
}

void list(
    const Reader& state,
    const consul::SessionSpecificRequest&,
    Interest& interest,
    consul::IndexedSessions& reply) {
  interest.keys.push_back(index_key(kSessionsIndex));
  reply.index = get_index(state, kSessionsIndex);
  reply.sessions = nil_if_empty(sessions::list(state));
}

void node_sessions(
    const Reader& state,
    const consul::NodeSpecificRequest& request,
    Interest& interest,
    consul::IndexedSessions& reply) {
  interest.prefixes.push_back(sessions::prefix_of_node(request.node));
  reply.index = get_index(state, kSessionsIndex);
  reply.sessions = nil_if_empty(sessions::list_of_node(state, request.node));
}

/// At the leader, and not by the log. As Consul's, the answer does not say that there is a leader.
void renew(
    Server& server,
    const CallPointer& call,
    consul::SessionSpecificRequest& request,
    Router::Here) {
  const auto machine = server.machine();
  if (!machine) return server.held_calls().take(call);
  auto state = machine->snapshot();
  consul::IndexedSessions reply;
  reply.index = get_index(*state, kSessionsIndex);
  if (auto session = sessions::get(*state, id_of(request))) {
    server.session_timers().restart(session->id, session->ttl);
    reply.sessions.emplace().push_back(*std::move(session));
  }
  state.reset(); // a caller in this process that hangs in its answer would keep it open
  reply_structure(*call, reply);
}

} // namespace

void add_sessions(Endpoints& endpoints) {
  using Size = Endpoints::Size;
  endpoints.write<consul::SessionRequest>("Session.Apply", apply);
  endpoints.read<consul::SessionSpecificRequest, consul::IndexedSessions>(
      "Session.Get", Size::Small, get);
  endpoints.read<consul::SessionSpecificRequest, consul::IndexedSessions>(
      "Session.List", Size::Large, list);
  endpoints.read<consul::NodeSpecificRequest, consul::IndexedSessions>(
      "Session.NodeSessions", Size::Large, node_sessions);
  endpoints.write<consul::SessionSpecificRequest>("Session.Renew", renew);
}

} // namespace switchyard::catalog
