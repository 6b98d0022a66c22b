#include <plugins/peering/exported.hpp>
#include <plugins/peering/records.hpp>
#include <proto/consul/message.hpp>

#include <algorithm>
#include <array>
#include <optional>

namespace switchyard::peering {
namespace {

constexpr std::string_view kWildcard = "*";
constexpr std::string_view kServers = "consul"; // the service that every server is

/// Visits `(service, peer)` for each service and each cluster that it is for.
template <class Visit>
void each_consumer(std::span<const std::byte> entry, Visit visit) {
  const auto decoded = consul::decode<consul::ExportedServices>(entry);
  if (entry.empty() || !decoded || !decoded->services) return;
  for (const auto& service : *decoded->services) {
    if (!service.consumers) continue;
    for (const auto& consumer : *service.consumers)
      if (!consumer.peer.empty()) visit(service.name, consumer.peer);
  }
}

auto is_peer(const ExportChange& change) {
  return [peer = fold(change.peer)](const consul::ServiceConsumer& one) {
    return fold(one.peer) == peer;
  };
}

std::string
add_exports(std::vector<consul::ExportedService>& services, const ExportChange& change) {
  for (const auto& name : change.services) {
    if (fold(name) == kServers)
      return "the service consul is the servers themselves, and is never shared";
    auto service =
        std::ranges::find(services, fold(name), [](const auto& each) { return fold(each.name); });
    if (service == services.end())
      service = services.insert(service, {name, {}, std::vector<consul::ServiceConsumer>{}});
    if (std::ranges::none_of(*service->consumers, is_peer(change)))
      service->consumers->push_back({{}, change.peer, {}});
  }
  return {};
}

/// In whatever case it is written: the catalog finds the same instances.
std::string
remove_exports(std::vector<consul::ExportedService>& services, const ExportChange& change) {
  std::set<std::string> named;
  for (const auto& name : change.services)
    named.insert(fold(name));
  auto missing = named;
  for (auto& service : services) {
    if (std::ranges::none_of(*service.consumers, is_peer(change))) continue;
    if (named.contains(fold(service.name))) {
      std::erase_if(*service.consumers, is_peer(change));
      missing.erase(fold(service.name));
    } else if (service.name == kWildcard) {
      return "'*' exports every service to " + change.peer +
             ": export those that stay, and take that away";
    }
  }
  if (!missing.empty()) return *missing.begin() + " is not exported to " + change.peer;
  std::erase_if(services, [](const auto& service) { return service.consumers->empty(); });
  return {};
}

/// How bad a check is; the worst one counts.
std::size_t weight(const consul::HealthCheck& check) {
  constexpr std::array<std::string_view, 3> kStatuses{"passing", "warning", "critical"};
  // Source: ids that Consul's agents give to what an operator has switched off.
  if (check.check_id == "_node_maintenance" || check.check_id.starts_with("_service_maintenance:"))
    return kStatuses.size();
  const auto found = std::ranges::find(kStatuses, check.status);
  return static_cast<std::size_t>(std::min(found, kStatuses.end() - 1) - kStatuses.begin());
}

/// One for all of an instance; nothing without any.
consul::List<consul::HealthCheck> summary_of(const consul::CheckServiceNode& instance) {
  constexpr std::array<std::string_view, 4> kStatuses{
      "passing", "warning", "critical", "maintenance"};
  if (!instance.checks || instance.checks->empty()) return std::nullopt;
  std::size_t worst = 0;
  for (const auto& check : *instance.checks)
    worst = std::max(worst, weight(check));
  consul::HealthCheck check;
  check.node = instance.node->node;
  check.check_id = instance.service->id + ":overall-check";
  check.name = "overall-check";
  check.status = kStatuses[worst];
  check.service_id = instance.service->id;
  check.service_name = instance.service->service;
  return std::vector{std::move(check)};
}

} // namespace

Exported exported_to(std::span<const std::byte> entry, std::string_view peer) {
  Exported exported;
  each_consumer(entry, [&](std::string_view service, std::string_view consumer) {
    if (fold(consumer) != fold(peer) || service.empty() || fold(service) == kServers) return;
    if (service == kWildcard) {
      exported.all = true;
    } else {
      exported.names.emplace(service);
    }
  });
  return exported;
}

std::set<std::string> consumers_of(std::span<const std::byte> entry, std::string_view service) {
  std::set<std::string> peers;
  if (fold(service) == kServers) return peers;
  each_consumer(entry, [&](std::string_view name, std::string_view peer) {
    if (fold(name) == fold(service) || name == kWildcard) peers.emplace(fold(peer));
  });
  return peers;
}

std::string change_exports(consul::ExportedServices& entry, const ExportChange& change) {
  auto& services = entry.services ? *entry.services : entry.services.emplace();
  for (auto& service : services)
    if (!service.consumers) service.consumers.emplace();
  return change.adds ? add_exports(services, change) : remove_exports(services, change);
}

hashicorp::consul::internal::peerstream::ExportedService
exported(const std::vector<consul::CheckServiceNode>& instances) {
  hashicorp::consul::internal::peerstream::ExportedService message;
  for (const auto& each : instances) {
    if (!each.node || !each.service) continue;
    if (!each.service->kind.empty() || each.service->service.ends_with(kSidecarSuffix)) continue;
    auto instance = each;
    instance.checks = summary_of(each);
    instance.service->proxy = {};
    instance.service->connect = {};
    auto& made = *message.add_nodes() = consul::message_of(instance);
    made.mutable_node()->clear_raftindex();
    made.mutable_service()->clear_raftindex();
    made.mutable_service()->clear_proxy();
    made.mutable_service()->clear_connect();
    for (auto& check : *made.mutable_checks())
      check.clear_raftindex();
  }
  return message;
}

} // namespace switchyard::peering
