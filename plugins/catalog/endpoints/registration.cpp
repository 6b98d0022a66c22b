#include <plugins/catalog/endpoints/registration.hpp>
#include <plugins/catalog/endpoints/service_rules.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/imported.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/uuid.hpp>
#include <proto/msgpack/reader.hpp>

#include <string>
#include <string_view>

namespace switchyard::catalog {
namespace {

// Bytes of the name of a node in all checks of a request, each of which gets it.
constexpr std::size_t kNamesMax = 64U << 20;

/// What a service has without a structure of ours. Answers wrap it in a few more levels, and a
/// server that passes one on reads msgpack::kDepthMax; filters, subscriptions and peers get a tree
/// of it, in which a value of one byte takes forty and more.
void refuse_large_objects(const consul::NodeService& service) {
  constexpr msgpack::Limits kLimits{.depth_max = 48};
  constexpr std::size_t kValuesMax = 100'000;
  std::size_t values = 0;
  const auto look_at = [&](const consul::Object& object, std::string_view name) {
    for (msgpack::Reader reader{object.bytes, kLimits}; reader.size() < object.bytes.size();) {
      static_cast<void>(reader.token());
      if (reader.progress() != msgpack::Progress::Good)
        throw Refusal{std::string{name} + " is nested more than 48 levels deep"};
      if (++values > kValuesMax)
        throw Refusal{"SidecarService and Config of a service hold more than 100000 values"};
    }
  };
  const auto look_at_config = [&](const consul::Map<consul::Object>& config) {
    if (!config) return;
    for (const auto& [key, value] : *config)
      look_at(value, "a value of Config");
  };
  look_at(service.connect.sidecar_service, "SidecarService");
  look_at_config(service.proxy.config);
  if (!service.proxy.upstreams) return;
  for (const auto& upstream : *service.proxy.upstreams)
    look_at_config(upstream.config);
}

void refuse_id(const std::string& id) {
  if (id.empty()) return;
  if (const auto wrong = no_node_id(id)) throw Refusal{"Bad node ID: " + *wrong};
}

/// What the agent runs to find out. Source: Consul 1.8.7.
std::string_view type_of(const consul::HealthCheckDefinition& definition) {
  const bool repeated = definition.interval > definition.interval.zero();
  const bool script = definition.script_args && !definition.script_args->empty();
  if (!definition.grpc.empty() && repeated) return "grpc";
  if (!definition.http.empty() && repeated) return "http";
  if (definition.ttl > definition.ttl.zero()) return "ttl";
  if (!definition.tcp.empty() && repeated) return "tcp";
  if (!definition.alias_node.empty() || !definition.alias_service.empty()) return "alias";
  if (script && !definition.docker_container_id.empty() && repeated) return "docker";
  return script ? "script" : "";
}

} // namespace

void prepare(const consul::Node& node) {
  if (node.node.empty()) throw Refusal{"Must provide node"};
  refuse_id(node.id);
}

void prepare(consul::NodeService& service) {
  refuse_large_objects(service);
  if (const auto wrong = problems_of(service); !wrong.empty()) throw Refusal{wrong};
  if (service.id.empty()) service.id = service.service;
  if (!service.id.empty() && service.service.empty()) {
    throw Refusal{"Must provide service name with ID"};
  }
  for (const std::string_view any : {"0.0.0.0", "::", "[::]"})
    if (service.address == any) throw Refusal{"Invalid service address"};
}

void prepare(consul::HealthCheck& check) {
  if (check.check_id.empty()) check.check_id = check.name;
}

void prepare(consul::RegisterRequest& request) {
  if (request.node.empty()) throw Refusal{"Must provide node"};
  if (request.address.empty() && !request.skip_node_update) {
    throw Refusal{"Must provide address if SkipNodeUpdate is not set"};
  }
  refuse_id(request.id);
  take_over_peer(request); // before the log: a Consul among the servers would refuse nothing
  if (request.service) prepare(*request.service);
  if (request.check) {
    if (!request.checks) request.checks.emplace();
    request.checks->push_back(*std::move(request.check));
    request.check.reset();
  }
  if (!request.checks) return;
  if (request.node.size() * request.checks->size() > kNamesMax)
    throw Refusal{"too many checks for a node with so long a name: send them in parts"};
  for (auto& check : *request.checks) {
    if (check.node.empty()) check.node = request.node;
    prepare(check);
    if (check.type.empty()) check.type = type_of(check.definition);
  }
}

consul::HealthCheck alive(const std::string& node) {
  consul::HealthCheck check;
  check.node = node;
  check.check_id = checks::kSerfHealth;
  check.name = "Serf Health Status";
  check.status = checks::kPassing;
  check.output = "Agent alive and reachable";
  return check;
}

bool is_lost(const consul::HealthCheck& check) {
  return check.status == checks::kCritical && check.output == "Agent not live or unreachable";
}

} // namespace switchyard::catalog
