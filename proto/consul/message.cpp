#include <proto/consul/message.hpp>
#include <proto/msgpack/value.hpp>

#include <boost/locale/encoding_utf.hpp>

#include <chrono>
#include <type_traits>

namespace switchyard::consul {
namespace {

namespace messages = hashicorp::consul::internal::service;

/// Numbers of other kinds than a double are not in it.
void copy(const msgpack::Value& from, google::protobuf::Value& to) {
  std::visit(
      [&](const auto& content) {
        using Content = std::decay_t<decltype(content)>;
        if constexpr (std::is_same_v<Content, std::monostate>) {
          to.set_null_value(google::protobuf::NULL_VALUE);
        } else if constexpr (std::is_same_v<Content, bool>) {
          to.set_bool_value(content);
        } else if constexpr (std::is_arithmetic_v<Content>) {
          to.set_number_value(static_cast<double>(content));
        } else if constexpr (std::is_same_v<Content, std::string>) {
          to.set_string_value(content);
        } else if constexpr (std::is_same_v<Content, msgpack::Value::Array>) {
          auto& list = *to.mutable_list_value();
          for (const auto& element : content)
            copy(element, *list.add_values());
        } else {
          auto& fields = *to.mutable_struct_value()->mutable_fields();
          for (const auto& [key, value] : content)
            if (const auto* name = std::get_if<std::string>(&key.content)) {
              copy(value, fields[*name]);
            }
        }
      },
      from.content);
}

void copy(const Map<Object>& from, google::protobuf::Struct& to) {
  if (!from) return;
  for (const auto& [key, object] : *from) {
    const auto decoded = msgpack::decode_value(object.bytes);
    if (decoded && *decoded) copy((**decoded).value, (*to.mutable_fields())[key]);
  }
}

template <class Strings>
void copy(const List<std::string>& from, Strings& to) {
  if (from) to.Assign(from->begin(), from->end());
}

template <class Strings>
void copy(const Map<std::string>& from, Strings& to) {
  if (from) to.insert(from->begin(), from->end());
}

void copy(std::chrono::nanoseconds from, google::protobuf::Duration& to) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(from);
  to.set_seconds(seconds.count());
  to.set_nanos(static_cast<std::int32_t>((from - seconds).count()));
}

template <class Message>
void copy_indexes(const RaftIndex& from, Message& to) {
  to.mutable_raftindex()->set_createindex(from.create_index);
  to.mutable_raftindex()->set_modifyindex(from.modify_index);
}

std::int32_t port_of(std::int64_t port) {
  return static_cast<std::int32_t>(port);
}

void copy(const Node& from, messages::Node& to) {
  to.set_id(from.id);
  to.set_node(from.node);
  to.set_address(from.address);
  to.set_datacenter(from.datacenter);
  copy(from.tagged_addresses, *to.mutable_taggedaddresses());
  copy(from.meta, *to.mutable_meta());
  to.set_peername(from.peer_name);
  copy_indexes(from, to);
}

void copy(const Upstream& from, messages::Upstream& to) {
  to.set_destinationtype(from.destination_type);
  to.set_destinationnamespace(from.destination_namespace);
  to.set_destinationname(from.destination_name);
  to.set_datacenter(from.datacenter);
  to.set_localbindaddress(from.local_bind_address);
  to.set_localbindport(port_of(from.local_bind_port));
  copy(from.config, *to.mutable_config());
  to.mutable_meshgateway()->set_mode(from.mesh_gateway.mode);
}

void copy(const ExposeConfig& from, messages::ExposeConfig& to) {
  to.set_checks(from.checks);
  if (!from.paths) return;
  for (const auto& path : *from.paths) {
    auto& made = *to.add_paths();
    made.set_listenerport(port_of(path.listener_port));
    made.set_path(path.path);
    made.set_localpathport(port_of(path.local_path_port));
    made.set_protocol(path.protocol);
    made.set_parsedfromcheck(path.parsed_from_check);
  }
}

void copy(const ConnectProxyConfig& from, messages::ConnectProxyConfig& to) {
  to.set_destinationservicename(from.destination_service_name);
  to.set_destinationserviceid(from.destination_service_id);
  to.set_localserviceaddress(from.local_service_address);
  to.set_localserviceport(port_of(from.local_service_port));
  copy(from.config, *to.mutable_config());
  if (from.upstreams) {
    for (const auto& upstream : *from.upstreams)
      copy(upstream, *to.add_upstreams());
  }
  to.mutable_meshgateway()->set_mode(from.mesh_gateway.mode);
  copy(from.expose, *to.mutable_expose());
}

void copy(const NodeService& from, messages::NodeService& to) {
  to.set_kind(from.kind);
  to.set_id(from.id);
  to.set_service(from.service);
  copy(from.tags, *to.mutable_tags());
  to.set_address(from.address);
  copy(from.meta, *to.mutable_meta());
  to.set_port(port_of(from.port));
  const auto weights = from.weights.value_or(Weights{});
  to.mutable_weights()->set_passing(static_cast<std::int32_t>(weights.passing));
  to.mutable_weights()->set_warning(static_cast<std::int32_t>(weights.warning));
  to.set_enabletagoverride(from.enable_tag_override);
  copy(from.proxy, *to.mutable_proxy());
  to.mutable_connect()->set_native(from.connect.native);
  if (from.tagged_addresses) {
    for (const auto& [name, address] : *from.tagged_addresses) {
      auto& made = (*to.mutable_taggedaddresses())[name];
      made.set_address(address.address);
      made.set_port(port_of(address.port));
    }
  }
  to.set_peername(from.peer_name);
  copy_indexes(from, to);
  to.mutable_enterprisemeta();
}

void copy(const HealthCheckDefinition& from, messages::HealthCheckDefinition& to) {
  to.set_http(from.http);
  to.set_tlsskipverify(from.tls_skip_verify);
  if (from.header) {
    for (const auto& [name, values] : *from.header)
      copy(values, *(*to.mutable_header())[name].mutable_value());
  }
  to.set_method(from.method);
  to.set_body(from.body);
  to.set_tcp(from.tcp);
  copy(from.interval, *to.mutable_interval());
  to.set_outputmaxsize(static_cast<std::uint32_t>(from.output_max_size));
  copy(from.timeout, *to.mutable_timeout());
  copy(from.deregister_critical_service_after, *to.mutable_deregistercriticalserviceafter());
  copy(from.script_args, *to.mutable_scriptargs());
  to.set_dockercontainerid(from.docker_container_id);
  to.set_shell(from.shell);
  to.set_grpc(from.grpc);
  to.set_grpcusetls(from.grpc_use_tls);
  to.set_aliasnode(from.alias_node);
  to.set_aliasservice(from.alias_service);
  copy(from.ttl, *to.mutable_ttl());
}

/// Without the bytes that are no UTF-8, for which Protobuf refuses a whole message. An agent cuts a
/// check's output wherever its limit falls.
std::string as_utf8(const std::string& text) {
  return boost::locale::conv::utf_to_utf<char>(text);
}

void copy(const HealthCheck& from, messages::HealthCheck& to) {
  to.set_node(from.node);
  to.set_checkid(from.check_id);
  to.set_name(from.name);
  to.set_status(from.status);
  to.set_notes(as_utf8(from.notes));
  to.set_output(as_utf8(from.output));
  to.set_serviceid(from.service_id);
  to.set_servicename(from.service_name);
  copy(from.service_tags, *to.mutable_servicetags());
  to.set_type(from.type);
  copy(from.definition, *to.mutable_definition());
  to.set_peername(from.peer_name);
  copy_indexes(from, to);
  to.mutable_enterprisemeta();
}

template <class Strings>
List<std::string> list_of(const Strings& from) {
  if (from.empty()) return std::nullopt;
  return List<std::string>::value_type{from.begin(), from.end()};
}

template <class Strings>
Map<std::string> map_of(const Strings& from) {
  if (from.empty()) return std::nullopt;
  return Map<std::string>::value_type{from.begin(), from.end()};
}

Node node_of(const messages::Node& from) {
  Node to;
  to.id = from.id();
  to.node = from.node();
  to.address = from.address();
  to.datacenter = from.datacenter();
  to.tagged_addresses = map_of(from.taggedaddresses());
  to.meta = map_of(from.meta());
  return to;
}

NodeService service_of(const messages::NodeService& from) {
  NodeService to;
  to.kind = from.kind();
  to.id = from.id();
  to.service = from.service();
  to.tags = list_of(from.tags());
  to.address = from.address();
  for (const auto& [name, address] : from.taggedaddresses()) {
    if (!to.tagged_addresses) to.tagged_addresses.emplace();
    to.tagged_addresses->emplace(name, ServiceAddress{address.address(), address.port()});
  }
  to.meta = map_of(from.meta());
  to.port = from.port();
  to.weights = Weights{from.weights().passing(), from.weights().warning()};
  to.enable_tag_override = from.enabletagoverride();
  to.proxy.destination_service_name = from.proxy().destinationservicename();
  to.proxy.destination_service_id = from.proxy().destinationserviceid();
  to.connect.native = from.connect().native();
  return to;
}

HealthCheck check_of(const messages::HealthCheck& from) {
  HealthCheck to;
  to.node = from.node();
  to.check_id = from.checkid();
  to.name = from.name();
  to.status = from.status();
  to.notes = from.notes();
  to.output = from.output();
  to.service_id = from.serviceid();
  to.service_name = from.servicename();
  to.service_tags = list_of(from.servicetags());
  to.type = from.type();
  return to;
}

} // namespace

messages::CheckServiceNode message_of(const CheckServiceNode& instance) {
  messages::CheckServiceNode message;
  if (instance.node) copy(*instance.node, *message.mutable_node());
  if (instance.service) copy(*instance.service, *message.mutable_service());
  if (instance.checks) {
    for (const auto& check : *instance.checks)
      copy(check, *message.add_checks());
  }
  return message;
}

CheckServiceNode instance_of(const messages::CheckServiceNode& message) {
  CheckServiceNode instance;
  instance.node = node_of(message.node());
  instance.service = service_of(message.service());
  for (const auto& check : message.checks()) {
    if (!instance.checks) instance.checks.emplace();
    instance.checks->push_back(check_of(check));
  }
  return instance;
}

} // namespace switchyard::consul
