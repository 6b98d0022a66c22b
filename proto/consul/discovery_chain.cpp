#include <proto/bexpr/literal.hpp>
#include <proto/consul/discovery_chain.hpp>
#include <proto/consul/small_letters.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace switchyard::consul {
namespace {

constexpr std::string_view kNamespace = "default"; // the only one without Consul Enterprise
constexpr std::string_view kDatacenter = "dc1";    // stands for the own one, whatever its name
constexpr std::size_t kDepthMax = 1000;            // of splitters behind each other

// Routes times datacenters to fail over to are many. A target costs its name and so much more.
constexpr std::size_t kWorkMax = 32U << 20;
constexpr std::size_t kTargetWork = 64;

const std::string& either(const std::string& first, const std::string& second) {
  return first.empty() ? second : first;
}

/// Instances that a request may go to.
struct Target {
  std::string service;
  std::string subset;
  std::string name_space{kNamespace};
  std::string datacenter{kDatacenter};

  [[nodiscard]] std::string id() const {
    return (subset.empty() ? "" : subset + '.') + service + '.' + name_space + '.' + datacenter;
  }

  /// The same with what is not empty instead; the subset is one of the service.
  [[nodiscard]] Target with(
      const std::string& other,
      const std::string& other_subset,
      const std::string& other_namespace,
      const std::string& other_datacenter) const {
    auto made = *this;
    if (!other.empty() && other != service) {
      made.service = other;
      made.subset.clear();
    }
    made.subset = either(other_subset, made.subset);
    made.name_space = either(other_namespace, made.name_space);
    made.datacenter = either(other_datacenter, made.datacenter);
    return made;
  }
};

class Follower {
public:
  Follower(const ChainEntries& entries, std::string_view service)
      : entries_{entries}, service_{service} {}

  Chain follow() {
    const auto start = begin();
    if (chain_.problem.empty()) find_circle(start);
    const auto by_request =
        chain_.protocol == "http" || chain_.protocol == "http2" || chain_.protocol == "grpc";
    if (chain_.problem.empty() && chain_.chooses && !by_request) {
      refuse(
          "discovery chain " + bexpr::quote(service_) + " uses a protocol " +
          bexpr::quote(chain_.protocol) +
          " that does not permit advanced routing or splitting behavior");
    }
    return std::move(chain_);
  }

private:
  using Node = std::string; // "router:", "splitter:" or "resolver:" and what it is of

  /// The first one counts.
  Node refuse(std::string problem) {
    if (chain_.problem.empty()) chain_.problem = std::move(problem);
    return {};
  }

  /// False once the chain has been too much work, or has another problem.
  bool may_visit(const Target& target) {
    const auto work = kTargetWork + target.id().size();
    entries_.spend(work);
    work_ += work;
    if (work_ > kWorkMax) refuse("discovery chain " + bexpr::quote(service_) + " is too long");
    return chain_.problem.empty();
  }

  Node begin() {
    const auto* router = entries_.router(service_);
    if (router == nullptr) return behind({service_, {}});
    chain_.chooses = true;
    note_protocol(service_);
    std::vector<Node> next;
    if (router->routes) {
      for (const auto& route : *router->routes) {
        if (!chain_.problem.empty()) return {};
        const auto to = route.destination.value_or(RouteDestination{});
        Target target{either(to.service, service_), to.service_subset};
        if (!to.name_space.empty()) target.name_space = to.name_space;
        next.push_back(target.subset.empty() ? behind(target) : resolve(std::move(target), false));
      }
    }
    next.push_back(behind({service_, {}})); // what no route takes
    auto node = "router:" + service_ + '.' + std::string{kNamespace};
    nodes_[node] = std::move(next);
    return node;
  }

  Node behind(const Target& target) {
    auto splitter = split(target.service, 0);
    return splitter.empty() ? resolve(target, false) : splitter;
  }

  /// Empty where there is no splitter.
  Node split(const std::string& service, std::size_t depth) {
    entries_.spend(kTargetWork + service.size());
    auto node = "splitter:" + service + '.' + std::string{kNamespace};
    if (nodes_.contains(node)) return node;
    const auto* splitter = entries_.splitter(service);
    if (splitter == nullptr || !chain_.problem.empty()) return {};
    if (depth == kDepthMax)
      return refuse("discovery chain " + bexpr::quote(service_) + " is too long");
    nodes_[node] = {}; // so that a circle ends here
    std::vector<Node> next;
    if (splitter->splits) {
      for (const auto& to : *splitter->splits) {
        const auto& other = either(to.service, service);
        auto further = other != service && to.service_subset.empty() ? split(other, depth + 1) : "";
        next.push_back(further.empty() ? resolve({other, to.service_subset}, false) : further);
        if (!chain_.problem.empty()) return {};
      }
    }
    nodes_[node] = std::move(next);
    chain_.chooses = true;
    return node;
  }

  Node resolve(Target target, bool for_failover) {
    std::vector<std::string> order;
    std::set<std::string> seen; // long names may differ only at their ends
    while (may_visit(target)) {
      auto node = "resolver:" + target.id();
      if (nodes_.contains(node)) return node;
      note_protocol(target.service);
      if (!chain_.problem.empty()) return {};
      entries_.spend(order.size());
      const auto again = !seen.insert(target.id()).second;
      order.push_back(target.id());
      if (again) return refuse("detected circular resolver redirect: [" + joined(order) + "]");
      static const ServiceResolver kNone;
      const auto* found = entries_.resolver(target.service);
      const auto& resolver = found != nullptr ? *found : kNone;
      if (const auto& to = resolver.redirect) {
        auto other = target.with(to->service, to->service_subset, to->name_space, to->datacenter);
        if (other.id() != target.id()) {
          target = std::move(other);
          continue;
        }
      }
      if (target.subset.empty() && !resolver.default_subset.empty()) {
        target.subset = resolver.default_subset;
        continue;
      }
      if (!target.subset.empty() &&
          !(resolver.subsets && resolver.subsets->contains(target.subset))) {
        return refuse(
            "service " + bexpr::quote(target.service) + " does not have a subset named " +
            bexpr::quote(target.subset));
      }
      if (!check_external(target.service, resolver)) return {};
      if (for_failover) return node; // fails over no further
      nodes_[node] = {};
      fail_over(target, resolver);
      return node;
    }
    return {};
  }

  void fail_over(const Target& target, const ServiceResolver& resolver) {
    if (!resolver.failover) return;
    auto found = resolver.failover->find(target.subset);
    if (found == resolver.failover->end()) found = resolver.failover->find("*");
    if (found == resolver.failover->end()) return;
    const auto& to = found->second;
    const auto datacenters =
        to.datacenters && !to.datacenters->empty() ? *to.datacenters : std::vector<std::string>{""};
    for (const auto& datacenter : datacenters) {
      auto other = target.with(to.service, to.service_subset, to.name_space, datacenter);
      if (!may_visit(other)) return;
      if (other.id() != target.id()) resolve(std::move(other), true);
    }
  }

  /// An external service is reached by its own name, with nothing to choose from.
  bool check_external(const std::string& service, const ServiceResolver& resolver) {
    const auto* defaults = entries_.defaults(service);
    if (defaults == nullptr || defaults->external_sni.empty()) return true;
    const auto* what = resolver.redirect                                  ? "redirects"
                       : resolver.subsets && !resolver.subsets->empty()   ? "subsets"
                       : resolver.failover && !resolver.failover->empty() ? "failover"
                                                                          : nullptr;
    if (what == nullptr) return true;
    refuse(
        "service " + bexpr::quote(service) + " has an external SNI set; cannot define " + what +
        " for external services");
    return false;
  }

  /// All services of a chain have one.
  void note_protocol(const std::string& service) {
    const auto* defaults = entries_.defaults(service);
    auto protocol = small_letters(defaults != nullptr ? defaults->protocol : entries_.protocol);
    entries_.spend(protocol.size());
    if (protocol.empty()) protocol = "tcp";
    if (chain_.protocol.empty()) chain_.protocol = protocol;
    if (protocol == chain_.protocol) return;
    refuse(
        "discovery chain " + bexpr::quote(service_) + " uses inconsistent protocols; service " +
        bexpr::quote(service) + " has " + bexpr::quote(protocol) + " which is not " +
        bexpr::quote(chain_.protocol));
  }

  /// Splitters that send requests back to each other.
  void find_circle(const Node& node) {
    entries_.spend(way_.size()); // may be longer than kDepthMax: split() has met its end first
    const auto on_way = !begun_.insert(node).second && !done_.contains(node);
    way_.push_back(node);
    if (on_way) {
      refuse("detected circular reference: [" + joined(way_) + "]");
    } else if (!done_.contains(node)) {
      const auto& next = nodes_[node];
      for (auto at = next.rbegin(); at != next.rend() && chain_.problem.empty(); ++at)
        find_circle(*at);
      done_.insert(node);
    }
    way_.pop_back();
  }

  static std::string joined(const std::vector<std::string>& parts) {
    std::string text;
    for (const auto& part : parts)
      text += (text.empty() ? "" : " -> ") + part;
    return text;
  }

  const ChainEntries& entries_;
  std::string service_;
  Chain chain_;
  std::size_t work_ = 0;
  std::map<Node, std::vector<Node>, std::less<>> nodes_;
  std::vector<Node> way_;
  std::set<Node> begun_; ///< on the way, or done
  std::set<Node, std::less<>> done_;
};

using Names = std::set<std::string, std::less<>>;

} // namespace

Chain follow_chain(const ChainEntries& entries, std::string_view service) {
  return Follower{entries, service}.follow();
}

std::string
refuse_protocols(const ChainEntries& entries, const IngressGateway& gateway, Written written) {
  if (!gateway.listeners) return {};
  for (const auto& listener : *gateway.listeners) {
    if (!listener.services) continue;
    for (const auto& service : *listener.services) {
      if (service.name == "*") continue;
      const auto chain = follow_chain(entries, service.name);
      if (!chain.problem.empty()) return chain.problem;
      if (chain.protocol == listener.protocol) continue;
      if (written == Written::Chain && listener.protocol == "tcp" && !chain.chooses) continue;
      return "service " + bexpr::quote(service.name) + " has protocol " +
             bexpr::quote(chain.protocol) + ", which does not match defined listener protocol " +
             bexpr::quote(listener.protocol);
    }
  }
  return {};
}

Names services_behind(const ServiceRouter& entry) {
  Names names{entry.name};
  if (!entry.routes) return names;
  for (const auto& route : *entry.routes)
    if (route.destination) names.insert(either(route.destination->service, entry.name));
  return names;
}

Names services_behind(const ServiceSplitter& entry) {
  Names names;
  if (!entry.splits) return names;
  for (const auto& split : *entry.splits)
    if (!split.service.empty() && split.service != entry.name) names.insert(split.service);
  return names;
}

Names services_behind(const ServiceResolver& entry) {
  Names names;
  const auto add = [&](const std::string& service) {
    if (!service.empty() && service != entry.name) names.insert(service);
  };
  if (entry.redirect) add(entry.redirect->service);
  if (entry.failover) {
    for (const auto& [_, failover] : *entry.failover)
      add(failover.service);
  }
  return names;
}

Names services_behind(const IngressGateway& entry) {
  Names names;
  if (!entry.listeners) return names;
  for (const auto& listener : *entry.listeners) {
    if (!listener.services) continue;
    for (const auto& service : *listener.services)
      names.insert(service.name);
  }
  return names;
}

} // namespace switchyard::consul
