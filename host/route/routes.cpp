#include <host/route/routes.hpp>
#include <proto/sniff/tag.hpp>

#include <algorithm>
#include <numeric>

namespace switchyard::host {
namespace {

using enum RefusalCode;

template <class Named>
std::string listed(const std::vector<Named>& all, std::string Named::*name) {
  std::string text;
  for (const auto& one : all)
    text += (text.empty() ? "" : ", ") + one.*name;
  return text.empty() ? "none" : text;
}

/// The routes of one plugin, before anybody else's are looked at.
OrRefusal<std::vector<Route>>
routes_of(const Config& config, std::size_t number, const Manifest& manifest) {
  const auto& plugin = config.plugins[number];
  std::vector<Route> routes;
  for (const auto& protocol : manifest.protocols) {
    routes.push_back(
        {protocol.name,
         number,
         static_cast<std::uint32_t>(routes.size()),
         protocol.tag,
         protocol.alpn,
         plugin.place,
         protocol.listener_alpn});
  }
  for (const auto& override : plugin.routes) {
    const auto found = std::ranges::find(routes, override.protocol, &Route::protocol);
    if (found == routes.end()) {
      return refuse(
          RouteUnknown,
          plugin.name,
          {config.at(override.place),
           override.protocol,
           listed(manifest.protocols, &Protocol::name)});
    }
    if (override.tag) found->tag = override.tag;
    if (override.alpn) found->alpn = override.alpn;
    found->place = override.place;
  }
  for (const auto& route : routes) {
    if (route.tag && sniff::means_tls(*route.tag)) {
      return refuse(
          TagReserved,
          plugin.name,
          {route.protocol, std::to_string(*route.tag), config.at(route.place)});
    }
  }
  return routes;
}

/// The tag or ALPN name that `route` and `earlier` both claim; empty when none.
std::string clash(const Route& route, const Route& earlier) {
  if (route.tag && route.tag == earlier.tag) return "tag " + std::to_string(*route.tag);
  if (route.alpn && route.alpn == earlier.alpn) return "ALPN name \"" + *route.alpn + '"';
  return {};
}

std::optional<Refusal>
taken(const Config& config, const std::vector<Route>& routes, const std::vector<Route>& earlier) {
  for (const auto& route : routes) {
    for (const auto& other : earlier) {
      if (&route == &other) continue;
      if (route.protocol == other.protocol) { // no route of plugins.toml changes that
        return refuse(
            ProtocolTaken,
            config.plugins[route.plugin].name,
            {route.protocol,
             config.at(route.place),
             config.plugins[other.plugin].name,
             config.at(other.place)});
      }
      const auto what = clash(route, other);
      if (what.empty()) continue;
      return refuse(
          RouteTaken,
          config.plugins[route.plugin].name,
          {what,
           route.protocol,
           config.at(route.place),
           other.protocol,
           config.plugins[other.plugin].name,
           config.at(other.place)});
    }
  }
  return std::nullopt;
}

std::vector<std::string> reached_through(
    const Config& config, std::span<const Manifest* const> manifests, std::size_t plugin) {
  const auto of_plugin = [&](const RequiredInterface& required) {
    return std::ranges::any_of(manifests[plugin]->provides, [&](const auto& provided) {
      return provided.registrar && provided.interface == required.interface;
    });
  };
  std::vector<std::string> names;
  for (std::size_t at = 0; at < manifests.size(); ++at) {
    if (manifests[at] == nullptr) continue;
    if (at == plugin || std::ranges::any_of(manifests[at]->requires_, of_plugin))
      names.push_back(config.plugins[at].name);
  }
  return names;
}

/// The end of a sentence that lists protocols: the plugins whose own are not among them.
std::string unheard(
    const Config& config,
    std::span<const Manifest* const> manifests,
    const std::vector<RouteProblem>& problems) {
  std::string names;
  for (std::size_t number = 0; number < manifests.size(); ++number) {
    const auto refused = std::ranges::count(problems, number, &RouteProblem::plugin) != 0;
    if (refused || manifests[number] == nullptr)
      names += (names.empty() ? "" : ", ") + config.plugins[number].name;
  }
  return names.empty() ? names : "; but a plugin that is refused may have it: " + names;
}

} // namespace

RouteTable::RouteTable(std::vector<Route> routes) : routes_{std::move(routes)} {
  for (std::size_t number = 0; number < routes_.size(); ++number) {
    if (const auto& tag = routes_[number].tag) {
      tags_[*tag] = static_cast<std::uint16_t>(number + 1);
    }
  }
}

const Route* RouteTable::by_alpn(std::string_view alpn) const noexcept {
  const auto found =
      std::ranges::find_if(routes_, [&](const Route& route) { return route.alpn == alpn; });
  return found == routes_.end() ? nullptr : &*found;
}

const Route* RouteTable::by_protocol(std::string_view protocol) const noexcept {
  const auto found = std::ranges::find(routes_, protocol, &Route::protocol);
  return found == routes_.end() ? nullptr : &*found;
}

Routing make_routes(
    const Config& config,
    std::span<const Manifest* const> manifests,
    std::optional<std::size_t> newcomer) {
  std::vector<std::size_t> numbers(manifests.size());
  std::iota(numbers.begin(), numbers.end(), std::size_t{0});
  std::ranges::stable_partition(numbers, [&](std::size_t number) { return number != newcomer; });

  Routing routing;
  std::vector<Route> all;
  for (const auto number : numbers) {
    if (manifests[number] == nullptr) continue;
    auto routes = routes_of(config, number, *manifests[number]);
    if (!routes) {
      routing.problems.push_back({number, routes.error()});
      continue;
    }
    auto refusal = taken(config, *routes, *routes);
    if (!refusal) refusal = taken(config, *routes, all);
    if (refusal) {
      routing.problems.push_back({number, *std::move(refusal)});
    } else {
      for (auto& route : *routes)
        route.reached = reached_through(config, manifests, number);
      std::ranges::move(*routes, std::back_inserter(all));
    }
  }

  const auto others = unheard(config, manifests, routing.problems);
  for (const auto& listener : config.listeners) {
    if (listener.protocol.empty()) continue;
    if (std::ranges::find(all, listener.protocol, &Route::protocol) != all.end()) continue;
    routing.problems.push_back(
        {std::nullopt,
         refuse(
             ListenerUnknown,
             "",
             {config.at(listener.place),
              listener.name,
              listener.protocol,
              listed(all, &Route::protocol) + others}),
         listener.name});
  }
  routing.table = RouteTable{std::move(all)};
  return routing;
}

} // namespace switchyard::host
