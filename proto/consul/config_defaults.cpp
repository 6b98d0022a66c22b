#include <proto/consul/config_defaults.hpp>
#include <proto/consul/config_entry.hpp>
#include <proto/consul/group_keys.hpp>
#include <proto/consul/small_letters.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace switchyard::consul {

Structure ServiceDefaults::structure() {
  using S = ServiceDefaults;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::kind>("Kind"),
          field<S, &S::name>("Name"),
          field<S, &S::protocol>("Protocol"),
          field<S, &S::mesh_gateway>("MeshGateway"),
          field<S, &S::expose>("Expose"),
          field<S, &S::external_sni>("ExternalSNI"),
          field<S, &S::meta>("Meta")},
      kRaftIndex<S>);
  return kFields;
}

Structure ProxyDefaults::structure() {
  using S = ProxyDefaults;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::kind>("Kind"),
          field<S, &S::name>("Name"),
          field<S, &S::config>("Config"),
          field<S, &S::mesh_gateway>("MeshGateway"),
          field<S, &S::expose>("Expose"),
          field<S, &S::meta>("Meta")},
      kRaftIndex<S>);
  return kFields;
}

Structure ServiceID::structure() {
  using S = ServiceID;
  static constexpr auto kFields = fields(std::array{field<S, &S::id>("ID")});
  return kFields;
}

Structure ServiceConfigRequest::structure() {
  using S = ServiceConfigRequest;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::name>("Name"),
          field<S, &S::datacenter>("Datacenter"),
          field<S, &S::upstreams>("Upstreams"),
          field<S, &S::upstream_ids>("UpstreamIDs")},
      kQueryOptions<S>);
  return kFields;
}

Structure UpstreamConfig::structure() {
  using S = UpstreamConfig;
  static constexpr auto kFields =
      fields(std::array{field<S, &S::upstream>("Upstream"), field<S, &S::config>("Config")});
  return kFields;
}

Structure ServiceConfigResponse::structure() {
  using S = ServiceConfigResponse;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::proxy_config>("ProxyConfig"),
          field<S, &S::upstream_configs>("UpstreamConfigs"),
          field<S, &S::upstream_id_configs>("UpstreamIDConfigs"),
          field<S, &S::mesh_gateway>("MeshGateway"),
          field<S, &S::expose>("Expose")},
      kQueryMeta<S>);
  return kFields;
}

namespace {

/// Reads a structure that lies in the string that `body` is.
template <Structured Type>
boost::system::result<Type>
decode_string(std::span<const std::byte> body, const msgpack::Limits& limits) {
  msgpack::Reader reader{body, limits};
  const auto content = reader.string();
  if (const auto error = outcome(reader)) return error;
  return decode<Type>(std::as_bytes(std::span{content}), limits);
}

template <Structured Type>
void encode_string(const Type& object, std::vector<std::byte>& out) {
  std::vector<std::byte> content;
  encode(object, content);
  msgpack::Writer{out}.string({reinterpret_cast<const char*>(content.data()), content.size()});
}

/// True for nil and for what has one in it.
bool holds_nil(const Object& object) {
  msgpack::Reader reader{object.bytes};
  while (reader.size() < object.bytes.size() && reader.progress() == msgpack::Progress::Good) {
    if (reader.token().head.kind == msgpack::Kind::Nil) return true;
  }
  return false;
}

Object text_object(std::string_view text) {
  Object object;
  object.bytes.clear();
  msgpack::Writer{object.bytes}.string(text);
  return object;
}

} // namespace

boost::system::result<ProxyDefaults>
decode_proxy_defaults(std::span<const std::byte> entry, const msgpack::Limits& limits) {
  return decode_string<ProxyDefaults>(entry, limits);
}

void encode_proxy_defaults(const ProxyDefaults& entry, std::vector<std::byte>& out) {
  encode_string(entry, out);
}

boost::system::result<ServiceConfigResponse>
decode_service_config_response(std::span<const std::byte> body, const msgpack::Limits& limits) {
  return decode_string<ServiceConfigResponse>(body, limits);
}

void encode_service_config_response(
    const ServiceConfigResponse& response, std::vector<std::byte>& out) {
  encode_string(response, out);
}

void normalize(ServiceDefaults& entry) {
  entry.kind = "service-defaults";
  entry.protocol = small_letters(std::move(entry.protocol));
}

void normalize(ProxyDefaults& entry) {
  entry.kind = "proxy-defaults";
  entry.name = "global";
}

std::string refuse(const ServiceDefaults& entry) {
  if (auto sentence = refuse_meta(entry.meta); !sentence.empty()) return sentence;
  return entry.name.empty() ? "serviceName is required" : "";
}

std::string refuse(const ProxyDefaults& entry) {
  if (entry.config && std::ranges::any_of(*entry.config, [](const auto& member) {
        return holds_nil(member.second);
      })) {
    return "reflect: call of reflect.Value.Type on zero Value";
  }
  return refuse_meta(entry.meta);
}

ServiceConfigResponse resolve_service_config(
    const ServiceConfigRequest& request,
    const ProxyDefaults* proxy,
    const std::function<const ServiceDefaults*(std::string_view name)>& find) {
  ServiceConfigResponse response;
  Object protocol_of_all;
  if (proxy != nullptr) {
    response.proxy_config = proxy->config;
    response.mesh_gateway = proxy->mesh_gateway;
    response.expose = proxy->expose;
    if (proxy->config) {
      const auto found = proxy->config->find("protocol");
      if (found != proxy->config->end()) protocol_of_all = found->second;
    }
  }
  if (const auto* service = find(request.name)) {
    if (service->expose.checks) response.expose.checks = true;
    if (service->expose.paths && !service->expose.paths->empty()) {
      response.expose.paths = service->expose.paths;
    }
    if (!service->mesh_gateway.mode.empty()) response.mesh_gateway = service->mesh_gateway;
    if (!service->protocol.empty()) {
      if (!response.proxy_config) response.proxy_config.emplace();
      (*response.proxy_config)["protocol"] = text_object(service->protocol);
    }
  }
  const auto config_of = [&](std::string_view upstream) -> Map<Object> {
    const auto* service = find(upstream);
    const bool own = service != nullptr && !service->protocol.empty();
    constexpr std::size_t kNameMax = 256; // a longer one is no protocol, and each gets a copy
    if ((own ? service->protocol.size() : protocol_of_all.bytes.size()) > kNameMax)
      return std::nullopt;
    auto protocol = own ? text_object(service->protocol) : protocol_of_all;
    if (protocol == Object{}) return std::nullopt; // nothing says one
    return std::map<std::string, Object, std::less<>>{{"protocol", std::move(protocol)}};
  };
  if (request.upstream_ids && !request.upstream_ids->empty()) {
    std::set<std::string_view> seen;
    for (const auto& upstream : *request.upstream_ids) {
      auto config = config_of(upstream.id);
      if (!config || !seen.insert(upstream.id).second) continue;
      if (!response.upstream_id_configs) response.upstream_id_configs.emplace();
      response.upstream_id_configs->push_back({upstream, std::move(config)});
    }
    return response;
  }
  if (!request.upstreams) return response;
  for (const auto& upstream : *request.upstreams) {
    auto config = config_of(upstream);
    if (!config) continue;
    if (!response.upstream_configs) response.upstream_configs.emplace();
    (*response.upstream_configs)[upstream] = std::move(config);
  }
  return response;
}

} // namespace switchyard::consul
