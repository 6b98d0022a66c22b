#include <switchyard/failure.hpp>

#include <plugins/raft/driver/config.hpp>
#include <proto/settings/address.hpp>
#include <proto/settings/table.hpp>

#include <algorithm>

namespace switchyard::raft {
namespace {

/// Of a request, besides the bytes of its entries.
constexpr std::uint64_t kRequestMargin = 1U << 20;

void read_address(settings::Table& table, std::string& into) {
  table.read("address", into);
  if (!settings::can_be_advertised(into))
    table.refuse("address", "\"host:port\", what other servers dial: not 0.0.0.0 or [::]");
}

raftwire::Server read_founder(settings::Table& table) {
  raftwire::Server server;
  bool voter = true;
  table.read("node", server.id);
  read_address(table, server.address);
  table.read("voter", voter);
  server.suffrage = voter ? raftwire::Suffrage::Voter : raftwire::Suffrage::Nonvoter;
  return server;
}

void read_founders(settings::Table& table, const Settings& own, raftwire::Configuration& founders) {
  if (table.has_list("bootstrap")) {
    table.read_tables("bootstrap", [&](settings::Table& server) {
      founders.servers.push_back(read_founder(server));
    });
  } else {
    bool alone = false;
    table.read("bootstrap", alone, "true, or a list of { node, address, voter } of all founders");
    if (alone) founders.servers = {{raftwire::Suffrage::Voter, own.id, own.address}};
  }
  if (founders.servers.empty()) return;
  const auto* self = founders.find(own.id);
  if (!founders.valid())
    table.refuse("bootstrap", "a list without a node or address twice, and with a voter");
  if (self == nullptr || self->address != own.address)
    table.refuse("bootstrap", "a list with this node and its address in it");
}

void read_times(settings::Table& table, Config& config) {
  auto& core = config.node.core;
  constexpr std::chrono::milliseconds kShortest{5};
  constexpr std::chrono::hours kLongest{1};
  table.read("heartbeat_timeout", core.heartbeat_timeout, kShortest, kLongest);
  table.read("election_timeout", core.election_timeout, kShortest, kLongest);
  table.read("lease_timeout", core.lease_timeout, kShortest, kLongest);
  table.read("commit_timeout", core.commit_timeout, kShortest, kLongest);
  table.read("io_timeout", config.io_timeout, kShortest, kLongest);
  config.node.write_limit = config.io_timeout;
  config.node.apply_limit = 3 * config.io_timeout;
  if (core.election_timeout < core.heartbeat_timeout)
    table.refuse("election_timeout", "at least heartbeat_timeout");
  if (core.lease_timeout > core.heartbeat_timeout)
    table.refuse("lease_timeout", "at most heartbeat_timeout");
}

void read_sizes(settings::Table& table, Config& config) {
  auto& node = config.node;
  auto& received = config.limits.object.bytes_max;
  table.read("max_append_entries", node.core.entries_max, 1, 1024);
  table.read("max_pipeline", node.core.pipeline_max, 1, 1024);
  table.read("max_calls", node.core.calls_max, 1, 1'000'000);
  table.read("max_entry_bytes", node.entry_bytes_max, 1024, 256 << 20);
  table.read("max_request_bytes", received, 65536, std::int64_t{1} << 30);
  table.read("segment_bytes", node.log.segment_bytes, 65536, 1 << 30);
  table.read("recent_bytes", node.log.recent_bytes, 0, 1 << 30);
  table.read("snapshot_threshold", node.snapshot_threshold, 1, std::int64_t{1} << 40);
  table.read("snapshot_bytes", node.snapshot_bytes, 65536, std::int64_t{1} << 40);
  table.read("trailing_entries", node.trailing_entries, 0, std::int64_t{1} << 40);
  const auto sent = std::max(node.entry_bytes_max, node.core.batch_bytes_max) + kRequestMargin;
  if (received < sent) {
    table.refuse(
        "max_request_bytes",
        "at least " + std::to_string(sent) +
            ", or followers could not take what max_entry_bytes allows");
  }
}

} // namespace

Config parse_config(std::string_view json) {
  settings::Table table{json};
  Config config;
  auto& core = config.node.core;
  core.address = "127.0.0.1:8300";
  config.node.data_dir = "data/raft";
  std::string datacenter = "dc1";
  std::string domain = "consul";
  bool old_header = false;

  read_address(table, core.address);
  table.read("node", core.id);
  if (core.id.empty()) table.refuse("node", "the name of this server, and given");
  table.read("data_dir", config.node.data_dir);
  table.read("datacenter", datacenter);
  table.read("domain", domain);
  table.read("pre_vote", core.pre_vote);
  table.read("old_header", old_header);
  if (old_header) core.header_form = raftwire::HeaderForm::Old;
  table.read("verify_incoming_name", config.verify_incoming_name);
  read_times(table, config);
  read_sizes(table, config);
  read_founders(table, core, config.founders);
  if (const auto problem = table.finish()) throw Failure{SY_INVALID, *problem};
  config.server_name = "server." + datacenter + "." + domain;
  return config;
}

} // namespace switchyard::raft
