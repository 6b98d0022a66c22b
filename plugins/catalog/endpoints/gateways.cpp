#include <plugins/catalog/endpoints/gateways.hpp>
#include <plugins/catalog/state/config_entries.hpp>
#include <plugins/catalog/state/fold.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/services.hpp>
#include <proto/consul/config_entry.hpp>

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

namespace switchyard::catalog {
namespace {

constexpr std::string_view kind_of(const consul::IngressGateway*) {
  return "ingress-gateway";
}

constexpr std::string_view kind_of(const consul::TerminatingGateway*) {
  return "terminating-gateway";
}

/// A service that gateways may lead to.
struct Behind {
  std::string name;            ///< folded
  std::uint64_t any_since = 0; ///< from which index on "*" stands for it; 0: it does not
};

template <class Service>
bool names(const consul::List<Service>& services, const Behind& behind) {
  return services && std::ranges::any_of(*services, [&](const auto& each) {
           return each.name == "*" ? behind.any_since != 0 : fold(each.name) == behind.name;
         });
}

bool leads_to(const consul::IngressGateway& gateway, const Behind& behind) {
  return gateway.listeners && std::ranges::any_of(*gateway.listeners, [&](const auto& listener) {
           return names(listener.services, behind);
         });
}

bool leads_to(const consul::TerminatingGateway& gateway, const Behind& behind) {
  return names(gateway.services, behind);
}

Behind behind_of(const Reader& state, std::string_view service) {
  Behind behind{fold(service)};
  if (behind.name == "consul") return behind;
  for (const auto& [node, instance] : services::list_of_name(state, service)) {
    if (instance.kind.empty() &&
        (behind.any_since == 0 || instance.create_index < behind.any_since))
      behind.any_since = instance.create_index;
  }
  return behind;
}

} // namespace

template <class Gateway>
Instances gateways_to(const Reader& state, std::string_view service, Interest& interest) {
  const auto kind = kind_of(static_cast<const Gateway*>(nullptr));
  interest.prefixes.push_back(config_entries::prefix_of_kind(kind));
  const auto behind = behind_of(state, service);
  interest.prefixes.push_back(services::prefix_of_name(service));
  Instances instances;
  for (const auto& entry : config_entries::list(state, kind)) {
    const auto gateway = consul::decode<Gateway>(entry.entry.bytes);
    if (!gateway || !leads_to(*gateway, behind)) continue;
    const auto index = services::index_name(gateway->name);
    interest.keys.push_back(index_key(index));
    instances.index = std::max({instances.index, gateway->modify_index, get_index(state, index)});
    if (!leads_to(*gateway, {behind.name})) // but by "*"
      instances.index = std::max(instances.index, behind.any_since);
    auto found = services::list_of_name(state, gateway->name);
    std::erase_if(found, [&](const auto& at) { return at.service.kind != kind; });
    if (found.empty()) // the index of the last one has gone with it
      instances.index = std::max(instances.index, get_index(state, kExtinctionIndex));
    std::ranges::move(found, std::back_inserter(instances.found));
  }
  return instances;
}

template Instances gateways_to<consul::IngressGateway>(const Reader&, std::string_view, Interest&);
template Instances
gateways_to<consul::TerminatingGateway>(const Reader&, std::string_view, Interest&);

} // namespace switchyard::catalog
