#include <switchyard/failure.hpp>

#include <plugins/netrpc/config.hpp>
#include <proto/settings/table.hpp>

namespace switchyard::netrpc {

yamux::Limits Config::yamux_limits() const {
  return {.streams_max = max_streams, .keepalive_interval = keepalive_interval};
}

Config parse_config(std::string_view json) {
  settings::Table table{json};
  Config config;
  table.read("max_body_bytes", config.max_body_bytes, 1024, 1U << 30);
  table.read("max_streams", config.max_streams, 1, 65'536);
  table.read("request_timeout", config.request_timeout);
  table.read("write_timeout", config.write_timeout);
  table.read("keepalive_interval", config.keepalive_interval);
  if (const auto problem = table.finish()) throw Failure{SY_INVALID, *problem};
  return config;
}

} // namespace switchyard::netrpc
