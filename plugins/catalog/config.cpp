#include <switchyard/failure.hpp>

#include <plugins/catalog/config.hpp>
#include <proto/settings/table.hpp>

namespace switchyard::catalog {

Config parse_config(std::string_view json) {
  constexpr std::chrono::milliseconds kShortest{10};
  constexpr std::chrono::hours kLongest{1};
  settings::Table table{json};
  Config config;
  table.read("data_dir", config.data_dir);
  table.read("datacenter", config.datacenter);
  table.read("domain", config.domain);
  config.server_name = "server." + config.datacenter + '.' + config.domain;
  table.read("rpc_hold_timeout", config.rpc_hold_timeout, kShortest, kLongest);
  table.read("apply_timeout", config.apply_timeout, kShortest, kLongest);
  table.read("session_ttl_min", config.session_ttl_min, kShortest, kLongest);
  table.read("tombstone_ttl", config.tombstone_ttl, kShortest, kLongest);
  std::string health = config.assume_serf_health ? "assumed" : "none";
  table.read("serf_health", health);
  config.assume_serf_health = health == "assumed";
  if (!config.assume_serf_health && health != "none")
    table.refuse("serf_health", "\"assumed\" or \"none\"");
  table.read("grpc_port", config.grpc_port, 1, 65'535);
  table.read("grpc_tls_port", config.grpc_tls_port, 1, 65'535);
  table.read("gossip_rpc_port", config.gossip_rpc_port, 1, 65'535);
  table.read("query_threads", config.query_threads, 1, 64);
  if (const auto problem = table.finish()) throw Failure{SY_INVALID, *problem};
  return config;
}

} // namespace switchyard::catalog
