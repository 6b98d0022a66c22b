#include <switchyard/failure.hpp>

#include <plugins/grpc/config.hpp>
#include <proto/settings/table.hpp>

#include <algorithm>
#include <cstdint>

namespace switchyard::grpc {
namespace {

// About what gRPC lets come behind a message that it has not given to the service.
constexpr std::uint32_t kWindowMax = 4U << 20;

void read(settings::Table& table, std::string_view key, ServerConfig& into) {
  table.read_table(key, [&](settings::Table& server) {
    server.read("max_receive_bytes", into.max_receive_bytes, 1024, 1U << 30);
    server.read("max_streams", into.max_streams, 1, 1U << 20);
  });
}

/// Where the standard services are.
void read_where(settings::Table& table, std::string_view key, std::uint32_t& into) {
  if (!table.has(key)) return;
  std::vector<std::string> names;
  table.read(key, names);
  into = 0;
  for (const auto& name : names) {
    if (name != "internal" && name != "external")
      return table.refuse(key, "a list of \"internal\" and \"external\"");
    into |= name == "internal" ? SY_GRPC_ON_INTERNAL : SY_GRPC_ON_EXTERNAL;
  }
}

} // namespace

http2::Limits ServerConfig::walker_limits() const {
  http2::Limits limits;
  limits.streams_max = std::size_t{2} * max_streams;
  limits.resets.burst = std::max(limits.resets.burst, max_streams);
  limits.message_bytes_max = max_receive_bytes;
  limits.unanswered_bytes_max = max_receive_bytes + kWindowMax;
  return limits;
}

Config parse_config(std::string_view json) {
  settings::Table table{json};
  Config config;
  read(table, "internal", config.internal);
  read(table, "external", config.external);
  table.read("handshake_timeout", config.handshake_timeout);
  table.read("keepalive_interval", config.keepalive_interval);
  table.read("keepalive_timeout", config.keepalive_timeout);
  table.read("min_ping_interval", config.min_ping_interval);
  table.read("write_timeout", config.write_timeout);
  table.read("message_memory", config.message_memory, 1 << 20, INT64_MAX);
  table.read("memory_quota", config.memory_quota, 64 << 20, INT64_MAX);
  read_where(table, "reflection", config.reflection);
  table.read("direct_listeners", config.direct_listeners, "a list of names of listeners");
  table.read("max_connection_age", config.max_connection_age);
  if (const auto problem = table.finish()) throw Failure{SY_INVALID, *problem};
  return config;
}

} // namespace switchyard::grpc
