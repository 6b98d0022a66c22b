#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/elements.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/health.hpp>
#include <plugins/catalog/endpoints/nearness.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/metadata.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/prepared_queries.hpp>
#include <plugins/catalog/state/uuid.hpp>
#include <proto/consul/duration.hpp>
#include <proto/consul/prepared_query.hpp>
#include <proto/consul/query.hpp>
#include <proto/consul/query_template.hpp>

#include <algorithm>
#include <random>
#include <set>

namespace switchyard::catalog {
namespace {

constexpr std::string_view kNotFound = "Query not found";
constexpr std::string_view kRedacted = "<hidden>"; // what agents are shown instead of a token

// What may stand for a node's name as the place from where it is near.
constexpr std::string_view kNearAgent = "_agent";
constexpr std::string_view kNearAddress = "_ip";

// How deep in an answer the node that was asked for is looked for, to be put first.
constexpr std::ptrdiff_t kDepth = 10;

using Nodes = consul::List<consul::CheckServiceNode>;

void refuse_ttl(const std::string& text) {
  if (text.empty()) return;
  const auto ttl = consul::parse_duration(text);
  if (!ttl) throw Refusal{"Bad DNS TTL '" + text + "': " + ttl.error().sentence};
  if (*ttl < ttl->zero()) {
    throw Refusal{"DNS TTL '" + std::to_string(ttl->count()) + "', must be >=0"};
  }
}

/// Names, sessions and templates are looked at when it is applied.
void refuse(const consul::PreparedQuery& query) {
  if (query.name.empty() && query.template_options.type.empty() && query.session.empty()) {
    throw Refusal{"Must be bound to a session"};
  }
  if (query.token == kRedacted) {
    throw Refusal{
        "Bad Token '" + query.token +
        "', it looks like a query definition with a redacted token was submitted"};
  }
  const auto& service = query.service;
  if (service.service.empty()) throw Refusal{"Must provide a Service name to query"};
  if (service.failover.nearest_n < 0) {
    throw Refusal{
        "Bad NearestN '" + std::to_string(service.failover.nearest_n) + "', must be >= 0"};
  }
  if (const auto wrong = no_node_metadata(service.node_meta)) throw Refusal{*wrong};
  refuse_ttl(query.dns.ttl);
}

void refuse_unknown(const Reader& state, const std::string& id) {
  try {
    if (prepared_queries::get(state, id)) return;
  } catch (const Refusal& refusal) {
    throw Refusal{std::string{"Prepared Query lookup failed: "} + refusal.what()};
  }
  throw Refusal{"Cannot modify non-existent prepared query: '" + id + "'"};
}

void prepare_query(const Reader& state, const std::string& op, consul::PreparedQuery& query) {
  if (op != "create") {
    refuse_unknown(state, query.id);
  } else if (!query.id.empty()) {
    throw Refusal{"ID must be empty when creating a new prepared query"};
  } else {
    query.id = make_uuid(); // before it is in the log: the same everywhere
  }
  if (op == "delete") return;
  if (op != "create" && op != "update") {
    throw Refusal{"Unknown prepared query operation: " + op};
  }
  try {
    refuse(query);
    if (consul::is_costly(query)) {
      throw Refusal{
          "the texts of Service have more than 64 KiB, or the Regexp is too large, by itself or "
          "for so long a Name"};
    }
  } catch (const Refusal& refusal) {
    throw Refusal{std::string{"Invalid prepared query: "} + refusal.what()};
  }
}

void apply(
    Server& server,
    const CallPointer& call,
    consul::PreparedQueryRequest& request,
    Router::Here here) {
  const auto machine = server.machine();
  if (!machine) return server.held_calls().take(call);
  if (!request.query) request.query.emplace();
  prepare_query(*machine->snapshot(), request.op, *request.query);
  server.propose(
      call,
      command(CommandType::PreparedQuery, request),
      terms_of_write(server, request.datacenter),
      std::move(here),
      [id = request.query->id](Call& answered, std::string_view) { reply_string(answered, id); });
}

void get(
    const Reader& state,
    const consul::PreparedQuerySpecificRequest& request,
    Interest& interest,
    consul::IndexedPreparedQueries& reply) {
  auto query = prepared_queries::get(state, request.query_id);
  if (!query) throw Refusal{std::string{kNotFound}};
  interest.keys.push_back(prepared_queries::key_of(request.query_id));
  reply.index = get_index(state, kPreparedQueriesIndex);
  reply.queries.emplace().push_back(*std::move(query));
}

void list(
    const Reader& state,
    const consul::DCSpecificRequest&,
    Interest& interest,
    consul::IndexedPreparedQueries& reply) {
  interest.keys.push_back(index_key(kPreparedQueriesIndex));
  reply.index = get_index(state, kPreparedQueriesIndex);
  reply.queries = nil_if_empty(prepared_queries::list(state));
}

consul::PreparedQuery
resolved(const Reader& state, const consul::PreparedQueryExecuteRequest& request) {
  auto query = prepared_queries::resolve(state, request.query_id_or_name, request.agent.segment);
  if (!query) throw Refusal{std::string{kNotFound}};
  return *std::move(query);
}

void explain(
    const Reader& state,
    const consul::PreparedQueryExecuteRequest& request,
    Interest&,
    consul::PreparedQueryExplainResponse& reply) {
  reply.query = resolved(state, request);
}

/// True unless a check of it that counts is critical or, if only passing ones do, anything else.
bool healthy(const consul::CheckServiceNode& instance, const consul::ServiceQuery& query) {
  if (!instance.checks) return true;
  return std::ranges::all_of(*instance.checks, [&](const consul::HealthCheck& check) {
    const auto& ignored = query.ignore_check_ids;
    if (ignored && std::ranges::find(*ignored, check.check_id) != ignored->end()) return true;
    return query.only_passing ? check.status == checks::kPassing
                              : check.status != checks::kCritical;
  });
}

/// True when an instance has all of the tags, and none of those behind an exclamation mark.
bool has_tags(const consul::CheckServiceNode& instance, const std::vector<std::string>& tags) {
  std::set<std::string> own;
  for (const auto& tag : instance.service->tags.value_or(std::vector<std::string>{}))
    own.insert(fold(tag));
  return std::ranges::all_of(tags, [&](const std::string& tag) {
    return tag.starts_with('!') ? !own.contains(fold(tag.substr(1))) : own.contains(fold(tag));
  });
}

/// Leaves those with all pairs of `wanted`. Without any left it becomes nil, as in Consul.
template <class MetadataOf>
void narrow(Nodes& nodes, const consul::Map<std::string>& wanted, MetadataOf metadata_of) {
  if (!nodes || !wanted || wanted->empty()) return;
  std::erase_if(*nodes, [&](const auto& at) { return !has_metadata(metadata_of(at), wanted); });
  nodes = nil_if_empty(*std::move(nodes));
}

Nodes instances_for(const Reader& state, const consul::ServiceQuery& query, bool connect) {
  consul::ServiceSpecificRequest request;
  request.service_name = query.service;
  request.connect = query.connect || connect;
  if (request.service_name.empty()) return std::nullopt;
  Interest interest; // nobody waits for it
  consul::IndexedCheckServiceNodes health;
  service_nodes(state, request, interest, health);
  auto nodes = std::move(health.nodes);
  if (nodes) std::erase_if(*nodes, [&](const auto& at) { return !healthy(at, query); });
  narrow(nodes, query.node_meta, [](const auto& at) { return at.node->meta; });
  narrow(nodes, query.service_meta, [](const auto& at) { return at.service->meta; });
  if (nodes && query.tags) {
    std::erase_if(*nodes, [&](const auto& at) { return !has_tags(at, *query.tags); });
  }
  return nodes;
}

/// The instances that a query gives here, in any order.
template <class Request>
void run(
    const Reader& state,
    const consul::PreparedQuery& query,
    const Request& request,
    consul::PreparedQueryExecuteResponse& reply) {
  reply.service = query.service.service;
  reply.dns = query.dns;
  reply.datacenter = request.datacenter;
  reply.nodes = instances_for(state, query.service, request.connect);
  thread_local std::minstd_rand generator{std::random_device{}()};
  if (reply.nodes) std::ranges::shuffle(*reply.nodes, generator);
}

void limit(std::int64_t most, Nodes& nodes) {
  if (nodes && most > 0 && nodes->size() > static_cast<std::size_t>(most)) {
    nodes->resize(static_cast<std::size_t>(most));
  }
}

/// The name of the node with that address; empty without one.
std::string node_at(const Reader& state, std::string_view address) {
  if (address.empty()) return {};
  const auto all = nodes::list(state);
  const auto found = std::ranges::find(all, address, &consul::Node::address);
  return found == all.end() ? std::string{} : found->node;
}

/// From where it is to be near: what the request says, else the query.
consul::QuerySource source_of(
    const Reader& state,
    const consul::PreparedQueryExecuteRequest& request,
    const consul::PreparedQuery& query) {
  auto source = request.source;
  if (source.datacenter.empty()) source.datacenter = request.agent.datacenter;
  if (source.node.empty()) source.node = query.service.near;
  if (source.node == kNearAgent) {
    source.node = request.agent.node;
  } else if (source.node == kNearAddress) {
    source.node = node_at(state, source.ip);
  }
  return source;
}

/// The nearest first, and before them the node itself that was asked for.
void sort(
    const Reader& state,
    consul::PreparedQueryExecuteRequest request,
    std::vector<consul::CheckServiceNode>& nodes) {
  const auto node_of = [](const consul::CheckServiceNode& at) { return at.node->node; };
  sort_by_nearness(state, request, nodes, node_of);
  const auto& source = request.source;
  if (source.node.empty() || source.datacenter != request.datacenter) return;
  const auto end = nodes.begin() + std::min(std::ssize(nodes), kDepth);
  const auto own =
      std::find_if(nodes.begin(), end, [&](const auto& at) { return node_of(at) == source.node; });
  if (own != end) std::iter_swap(nodes.begin(), own);
}

/// No other datacenter is known here to which it could fail over.
void execute(
    const Reader& state,
    const consul::PreparedQueryExecuteRequest& request,
    Interest&,
    consul::PreparedQueryExecuteResponse& reply) {
  const auto query = resolved(state, request);
  run(state, query, request, reply);
  if (!reply.nodes) return;
  auto near = request;
  near.source = source_of(state, request, query);
  sort(state, std::move(near), *reply.nodes);
  limit(request.limit, reply.nodes);
}

/// For a server of another datacenter, which has the query.
void execute_remote(
    const Reader& state,
    const consul::PreparedQueryExecuteRemoteRequest& request,
    Interest&,
    consul::PreparedQueryExecuteResponse& reply) {
  run(state, request.query, request, reply);
  limit(request.limit, reply.nodes);
}

} // namespace

void add_prepared_queries(Endpoints& endpoints) {
  using Size = Endpoints::Size;
  endpoints.write<consul::PreparedQueryRequest>("PreparedQuery.Apply", apply);
  endpoints.read<consul::PreparedQuerySpecificRequest, consul::IndexedPreparedQueries>(
      "PreparedQuery.Get", Size::Small, get);
  endpoints.read<consul::DCSpecificRequest, consul::IndexedPreparedQueries>(
      "PreparedQuery.List", Size::Large, list);
  endpoints.read_once<consul::PreparedQueryExecuteRequest, consul::PreparedQueryExplainResponse>(
      "PreparedQuery.Explain", explain);
  endpoints.read_once<consul::PreparedQueryExecuteRequest, consul::PreparedQueryExecuteResponse>(
      "PreparedQuery.Execute", execute);
  endpoints
      .read_once<consul::PreparedQueryExecuteRemoteRequest, consul::PreparedQueryExecuteResponse>(
          "PreparedQuery.ExecuteRemote", execute_remote);
}

} // namespace switchyard::catalog
