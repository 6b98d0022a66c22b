#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/elements.hpp>
#include <plugins/catalog/endpoints/endpoints.hpp>
#include <plugins/catalog/endpoints/replies.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/intentions.hpp>
#include <plugins/catalog/state/uuid.hpp>
#include <proto/bexpr/literal.hpp>
#include <proto/consul/intention_rules.hpp>
#include <proto/consul/query.hpp>
#include <proto/consul/time.hpp>

#include <openssl/sha.h>

namespace switchyard::catalog {
namespace {

/// A read like any other, of which Consul tells the verdict alone.
struct IntentionVerdict : consul::QueryMeta {
  consul::IntentionQueryCheckResponse told;
};

} // namespace

template <>
struct Body<IntentionVerdict> {
  static void encode(const IntentionVerdict& verdict, std::vector<std::byte>& out) {
    consul::encode(verdict.told, out);
  }
};

namespace {

// Each may be answered with all intentions that there are.
constexpr std::size_t kMatchEntriesMax = 256;

std::uint64_t watch_intentions(const Reader& state, Interest& interest) {
  interest.keys.push_back(index_key(kIntentionsIndex));
  return get_index(state, kIntentionsIndex);
}

void need_intention_id(const std::string& id, const std::string& context = {}) {
  if (const auto wrong = no_uuid(id))
    throw Refusal{context + "failed intention lookup: index error: " + *wrong};
}

/// Those of `all` whose source, or else destination, stands for a service.
std::vector<consul::Intention> about(
    const std::vector<consul::Intention>& all,
    bool source,
    const consul::IntentionMatchEntry& service) {
  const auto ns = fold(service.ns);
  const auto name = fold(service.name);
  std::vector<consul::Intention> found;
  std::ranges::copy_if(all, std::back_inserter(found), [&](const consul::Intention& one) {
    return consul::covers(fold(source ? one.source_ns : one.destination_ns), ns) &&
           consul::covers(fold(source ? one.source_name : one.destination_name), name);
  });
  return found;
}

void get_intention(
    const Reader& state,
    const consul::IntentionQueryRequest& request,
    Interest& interest,
    consul::IndexedIntentions& reply) {
  reply.index = watch_intentions(state, interest);
  need_intention_id(request.intention_id);
  auto found = intentions::get(state, request.intention_id);
  if (!found) throw Refusal{"Intention not found"};
  reply.intentions.emplace().push_back(*std::move(found));
}

void list_intentions(
    const Reader& state,
    const consul::DCSpecificRequest& request,
    Interest& interest,
    consul::IndexedIntentions& reply) {
  const ElementFilter<consul::Intention> filter{request.filter};
  reply.index = watch_intentions(state, interest);
  reply.intentions = intentions::list(state);
  filter.apply(reply.intentions);
}

void match_intentions(
    const Reader& state,
    const consul::IntentionQueryRequest& request,
    Interest& interest,
    consul::IndexedIntentionMatches& reply) {
  if (!request.match) throw Refusal{"Match must be specified on args"};
  const auto& [side, services] = *request.match;
  if (side != "source" && side != "destination")
    throw Refusal{"failed intention lookup: invalid index '" + side + "'"};
  reply.index = watch_intentions(state, interest);
  auto& matches = reply.matches.emplace();
  if (!services) return;
  if (services->size() > kMatchEntriesMax)
    throw Refusal{"Match takes " + std::to_string(kMatchEntriesMax) + " entries at most"};
  const auto all = intentions::list(state);
  for (const auto& service : *services)
    matches.push_back(nil_if_empty(about(all, side == "source", service)));
}

/// Without ACLs what no intention forbids is allowed. As in Consul the case counts in the source
/// alone.
void check_intentions(
    const Reader& state,
    const consul::IntentionQueryRequest& request,
    Interest&,
    IntentionVerdict& verdict) {
  if (!request.check) throw Refusal{"Check must be specified on args"};
  const auto& asked = *request.check;
  if (asked.source_type != "consul")
    throw Refusal{"unsupported SourceType: " + bexpr::quote(asked.source_type)};
  const auto found =
      about(intentions::list(state), false, {asked.destination_ns, asked.destination_name});
  const auto decides = std::ranges::find_if(found, [&](const consul::Intention& one) {
    return consul::covers(one.source_ns, asked.source_ns) &&
           consul::covers(one.source_name, asked.source_name);
  });
  verdict.told.allowed = decides == found.end() || decides->action == "allow";
}

/// Other datacenters only compare it with the one that they have copied, so any digest does.
std::string digest_of(const consul::Intention& intention) {
  std::vector<std::byte> bytes;
  consul::encode(intention, bytes);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  return {digest.begin(), digest.end()};
}

/// What has to be the same on every server is decided before it is in the log.
void prepare_intention(const Reader& state, const std::string& op, consul::Intention& intention) {
  if (op == "create") {
    if (!intention.id.empty()) throw Refusal{"ID must be empty when creating a new intention"};
    intention.id = make_uuid();
  } else if (op == "update" || op == "delete") {
    need_intention_id(intention.id, "Intention lookup failed: ");
    const std::string verb = op == "update" ? "modify" : op;
    if (!intentions::get(state, intention.id))
      throw Refusal{"Cannot " + verb + " non-existent intention: '" + intention.id + "'"};
  } else {
    throw Refusal{"Invalid Intention operation: " + op};
  }
  if (op == "delete") return;
  consul::normalize(intention);
  if (const auto wrong = consul::refuse(intention); !wrong.empty()) throw Refusal{wrong};
  intention.created_at = intention.updated_at = consul::time_of(std::chrono::system_clock::now());
  intention.hash = digest_of(intention);
}

void write_intention(
    Server& server, const CallPointer& call, consul::IntentionRequest& request, Router::Here here) {
  const auto machine = server.machine();
  if (!machine) return server.held_calls().take(call);
  prepare_intention(*machine->snapshot(), request.op, request.intention);
  server.propose(
      call,
      command(CommandType::Intention, request),
      terms_of_write(server, request.datacenter),
      std::move(here),
      [id = request.intention.id](Call& answered, std::string_view) {
        reply_string(answered, id);
      });
}

} // namespace

void add_intentions(Endpoints& endpoints) {
  using Size = Endpoints::Size;
  endpoints.write<consul::IntentionRequest>("Intention.Apply", write_intention);
  endpoints.read("Intention.Get", Size::Small, get_intention);
  endpoints.read("Intention.List", Size::Large, list_intentions);
  endpoints.read("Intention.Match", Size::Large, match_intentions);
  endpoints.read_once("Intention.Check", check_intentions);
}

} // namespace switchyard::catalog
