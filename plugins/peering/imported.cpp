#include <plugins/peering/imported.hpp>
#include <plugins/peering/records.hpp>
#include <proto/consul/message.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

namespace switchyard::peering {
namespace {

using consul::CheckServiceNode;

// Consul's metadata of a node and of a service are 40 KiB each at most, and it tells one check.
constexpr std::size_t kInstanceMax = 128 * 1024;
constexpr int kChecksMax = 8;

// The catalog keeps an index for each, for good. Source: Consul 1.16.
constexpr std::array<std::string_view, 6> kServiceKinds{
    "", "connect-proxy", "mesh-gateway", "terminating-gateway", "ingress-gateway", "api-gateway"};

/// Node and id of an instance, as the catalog compares them.
using Place = std::pair<std::string, std::string>;

Place place_of(const CheckServiceNode& instance) {
  return {fold(instance.node->node), fold(instance.service->id)};
}

/// What is the same however often it is written.
consul::RegisterRequest request_of(std::string_view peer, const CheckServiceNode& instance) {
  auto request = consul::registration_of(*instance.node);
  request.peer_name = peer;
  request.service = instance.service;
  request.service->peer_name = peer;
  request.service->create_index = request.service->modify_index = 0;
  request.checks = instance.checks;
  if (request.checks) {
    for (auto& check : *request.checks) {
      check.peer_name = peer;
      check.service_tags = std::nullopt; // the catalog fills them in
      check.create_index = check.modify_index = 0;
    }
  }
  return request;
}

bool has_check(const CheckServiceNode& instance, const std::string& id) {
  if (!instance.checks) return false;
  for (const auto& check : *instance.checks)
    if (fold(check.check_id) == fold(id)) return true;
  return false;
}

/// For each change of a node, or of a check of its own, the catalog goes through all its services.
void leave_node_alone(consul::RegisterRequest& request) {
  request.skip_node_update = true;
  if (request.checks)
    std::erase_if(*request.checks, [](const auto& check) { return check.service_id.empty(); });
}

} // namespace

std::string problem_of(
    const hashicorp::consul::internal::peerstream::ExportedService& message,
    std::string_view name) {
  for (const auto& each : message.nodes()) {
    if (each.node().node().empty()) return "an instance has no node";
    if (each.service().id().empty()) return "an instance has no id";
    if (fold(each.service().service()) != fold(name))
      return "an instance is one of another service";
    if (std::ranges::find(kServiceKinds, each.service().kind()) == kServiceKinds.end())
      return "an instance is of an unknown kind";
    if (each.checks_size() > kChecksMax) return "an instance has more than 8 checks";
    for (const auto& check : each.checks()) {
      if (check.checkid().empty()) return "a check has no id";
      if (!check.serviceid().empty() && fold(check.serviceid()) != fold(each.service().id()))
        return "a check is one of another instance";
    }
  }
  return {};
}

Difference difference(
    std::string_view peer,
    const std::vector<CheckServiceNode>& before,
    const hashicorp::consul::internal::peerstream::ExportedService& now) {
  std::map<Place, const CheckServiceNode*> gone;
  for (const auto& each : before)
    gone.emplace(place_of(each), &each);

  Difference difference;
  std::set<std::string> written; // nodes
  std::set<Place> seen;          // a repetition would add its checks to those of the first
  const auto deregister = [&](const CheckServiceNode& instance) -> consul::DeregisterRequest& {
    auto& request = difference.deregistrations.emplace_back();
    request.node = instance.node->node;
    request.peer_name = peer;
    return request;
  };
  for (const auto& message : now.nodes()) {
    if (message.ByteSizeLong() > kInstanceMax) {
      ++difference.too_large;
      continue;
    }
    const auto instance = consul::instance_of(message);
    if (!seen.insert(place_of(instance)).second) continue;
    const auto found = gone.extract(place_of(instance));
    auto request = request_of(peer, instance);
    if (found && request_of(peer, *found.mapped()) == request) continue;
    if (found && found.mapped()->checks) {
      for (const auto& check : *found.mapped()->checks)
        if (!has_check(instance, check.check_id)) deregister(instance).check_id = check.check_id;
    }
    if (!written.insert(fold(request.node)).second) leave_node_alone(request);
    difference.registrations.push_back(std::move(request));
  }
  for (const auto& [_, instance] : gone)
    deregister(*instance).service_id = instance->service->id;
  return difference;
}

} // namespace switchyard::peering
