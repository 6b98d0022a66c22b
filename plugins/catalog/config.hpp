#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace switchyard::catalog {

/// The plugin's table of plugins.toml, with every default.
struct Config {
  std::string data_dir = "data/catalog";
  std::string datacenter = "dc1";
  std::string domain = "consul";

  /// Under TLS another server's certificate must name it: "server.<datacenter>.<domain>".
  std::string server_name = "server.dc1.consul";

  /// How long a call waits for a leader.
  std::chrono::nanoseconds rpc_hold_timeout = std::chrono::seconds{7};

  /// How long a proposed command may take.
  std::chrono::nanoseconds apply_timeout = std::chrono::seconds{30};

  /// A session expires not before its TTL, which is at least this.
  std::chrono::nanoseconds session_ttl_min = std::chrono::seconds{10};

  /// How long a deletion is remembered at least, for the index below its prefix to grow by it.
  std::chrono::nanoseconds tombstone_ttl = std::chrono::minutes{15};

  /// "assumed": a node that registers itself lives, as long as nobody says otherwise. "none": only
  /// gossip knows.
  bool assume_serf_health = false;

  /// Ports at which every server of this cluster has its gRPC for others: in clear text, and under
  /// TLS. Told in the catalog; 0: there is none.
  std::uint32_t grpc_port = 0;
  std::uint32_t grpc_tls_port = 0;

  /// Port of 127.0.0.1 at which whoever plays this server's gossip takes events; 0: nobody does.
  std::uint32_t gossip_rpc_port = 0;

  /// Threads that read what is long; blocking queries and subscriptions have as many more.
  std::uint32_t query_threads = 2;
};

/// Reads the table, as JSON. Throws Failure with a sentence that names the key. Looks at nothing
/// but the text.
[[nodiscard]] Config parse_config(std::string_view json);

} // namespace switchyard::catalog
