#include <proto/bexpr/literal.hpp>
#include <proto/consul/chain_entries.hpp>
#include <proto/consul/config_entry.hpp>
#include <proto/consul/duration.hpp>
#include <proto/consul/group_keys.hpp>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <set>
#include <tuple>

namespace switchyard::consul {

Structure HeaderMatch::structure() {
  using S = HeaderMatch;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::name>("Name"),
      field<S, &S::present>("Present"),
      field<S, &S::exact>("Exact"),
      field<S, &S::prefix>("Prefix"),
      field<S, &S::suffix>("Suffix"),
      field<S, &S::regex>("Regex"),
      field<S, &S::invert>("Invert")});
  return kFields;
}

Structure QueryParamMatch::structure() {
  using S = QueryParamMatch;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::name>("Name"),
      field<S, &S::present>("Present"),
      field<S, &S::exact>("Exact"),
      field<S, &S::regex>("Regex")});
  return kFields;
}

Structure HttpMatch::structure() {
  using S = HttpMatch;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::path_exact>("PathExact"),
      field<S, &S::path_prefix>("PathPrefix"),
      field<S, &S::path_regex>("PathRegex"),
      field<S, &S::header>("Header"),
      field<S, &S::query_param>("QueryParam"),
      field<S, &S::methods>("Methods")});
  return kFields;
}

Structure RouteMatch::structure() {
  static constexpr auto kFields = fields(std::array{field<RouteMatch, &RouteMatch::http>("HTTP")});
  return kFields;
}

Structure RouteDestination::structure() {
  using S = RouteDestination;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::service>("Service"),
      field<S, &S::service_subset>("ServiceSubset"),
      field<S, &S::name_space>("Namespace"),
      field<S, &S::prefix_rewrite>("PrefixRewrite"),
      field<S, &S::request_timeout>("RequestTimeout"),
      field<S, &S::num_retries>("NumRetries"),
      field<S, &S::retry_on_connect_failure>("RetryOnConnectFailure"),
      field<S, &S::retry_on_status_codes>("RetryOnStatusCodes")});
  return kFields;
}

Structure ServiceRoute::structure() {
  using S = ServiceRoute;
  static constexpr auto kFields =
      fields(std::array{field<S, &S::match>("Match"), field<S, &S::destination>("Destination")});
  return kFields;
}

Structure ServiceRouter::structure() {
  using S = ServiceRouter;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::kind>("Kind"),
          field<S, &S::name>("Name"),
          field<S, &S::routes>("Routes"),
          field<S, &S::meta>("Meta")},
      kRaftIndex<S>);
  return kFields;
}

Structure ServiceSplit::structure() {
  using S = ServiceSplit;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::weight>("Weight"),
      field<S, &S::service>("Service"),
      field<S, &S::service_subset>("ServiceSubset"),
      field<S, &S::name_space>("Namespace")});
  return kFields;
}

Structure ServiceSplitter::structure() {
  using S = ServiceSplitter;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::kind>("Kind"),
          field<S, &S::name>("Name"),
          field<S, &S::splits>("Splits"),
          field<S, &S::meta>("Meta")},
      kRaftIndex<S>);
  return kFields;
}

Structure ResolverSubset::structure() {
  using S = ResolverSubset;
  static constexpr auto kFields =
      fields(std::array{field<S, &S::filter>("Filter"), field<S, &S::only_passing>("OnlyPassing")});
  return kFields;
}

Structure ResolverRedirect::structure() {
  using S = ResolverRedirect;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::service>("Service"),
      field<S, &S::service_subset>("ServiceSubset"),
      field<S, &S::name_space>("Namespace"),
      field<S, &S::datacenter>("Datacenter")});
  return kFields;
}

Structure ResolverFailover::structure() {
  using S = ResolverFailover;
  static constexpr auto kFields = fields(std::array{
      field<S, &S::service>("Service"),
      field<S, &S::service_subset>("ServiceSubset"),
      field<S, &S::name_space>("Namespace"),
      field<S, &S::datacenters>("Datacenters")});
  return kFields;
}

Structure ServiceResolver::structure() {
  using S = ServiceResolver;
  static constexpr auto kFields = fields(
      std::array{
          field<S, &S::kind>("Kind"),
          field<S, &S::name>("Name"),
          field<S, &S::default_subset>("DefaultSubset"),
          field<S, &S::subsets>("Subsets"),
          field<S, &S::redirect>("Redirect"),
          field<S, &S::failover>("Failover"),
          field<S, &S::connect_timeout>("ConnectTimeout"),
          field<S, &S::meta>("Meta")},
      kRaftIndex<S>);
  return kFields;
}

namespace {

constexpr std::string_view kNameless = "Name is required";
constexpr std::size_t kSubsetNameMax = 63;
constexpr int kWhole = 10'000; // hundredths of a percent

int hundredths(float weight) {
  const auto scaled = std::round(static_cast<double>(weight * 100.0F));
  return std::abs(scaled) < 1e9 ? static_cast<int>(scaled) : 0; // no share, NaN neither
}

std::string refuse_matches(const HttpMatch& match, const std::string& route) {
  const auto begins_wrong = [](const std::string& path) { return !path.empty() && path[0] != '/'; };
  if (begins_wrong(match.path_exact)) {
    return route + "PathExact doesn't start with '/': " + bexpr::quote(match.path_exact);
  }
  if (begins_wrong(match.path_prefix)) {
    return route + "PathPrefix doesn't start with '/': " + bexpr::quote(match.path_prefix);
  }
  if (!match.path_exact.empty() + !match.path_prefix.empty() + !match.path_regex.empty() > 1) {
    return route + "should only contain at most one of PathExact, PathPrefix, or PathRegex";
  }
  if (match.header) {
    for (std::size_t i = 0; i < match.header->size(); ++i) {
      const auto& header = (*match.header)[i];
      const auto at = route + "Header[" + std::to_string(i) + "] ";
      if (header.name.empty()) return at + "missing required Name field";
      const auto said = header.present + !header.exact.empty() + !header.regex.empty() +
                        !header.prefix.empty() + !header.suffix.empty();
      if (said != 1)
        return at + "should only contain one of Present, Exact, Prefix, Suffix, or Regex";
    }
  }
  if (match.query_param) {
    for (std::size_t i = 0; i < match.query_param->size(); ++i) {
      const auto& param = (*match.query_param)[i];
      const auto at = route + "QueryParam[" + std::to_string(i) + "] ";
      if (param.name.empty()) return at + "missing required Name field";
      if (param.present + !param.exact.empty() + !param.regex.empty() != 1) {
        return at + "should only contain one of Present, Exact, or Regex";
      }
    }
  }
  std::set<std::string_view> seen;
  if (match.methods) {
    for (const auto& method : *match.methods) {
      if (!seen.insert(method).second) {
        return route + "Methods contains " + bexpr::quote(method) + " more than once";
      }
    }
  }
  return {};
}

/// The rule for a label of a host name.
std::string_view refuse_subset_name(std::string_view name) {
  if (name.empty() || name.size() > kSubsetNameMax)
    return "must be non-empty and 63 characters or fewer";
  const auto plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  if (plain(name.front()) && plain(name.back()) &&
      std::ranges::all_of(name, [&](char c) { return plain(c) || c == '-'; })) {
    return {};
  }
  return "must be 63 characters or fewer, begin or end with lower case alphanumeric characters, "
         "and "
         "contain lower case alphanumeric characters or '-' in between";
}

std::string refuse_redirect(const ServiceResolver& entry) {
  const auto& redirect = *entry.redirect;
  if (entry.failover && !entry.failover->empty()) return "Redirect and Failover cannot both be set";
  if (redirect == ResolverRedirect{}) return "Redirect is empty";
  if (redirect.service.empty()) {
    if (!redirect.service_subset.empty()) {
      return "Redirect.ServiceSubset defined without Redirect.Service";
    }
    if (!redirect.name_space.empty()) return "Redirect.Namespace defined without Redirect.Service";
  } else if (
      !redirect.service_subset.empty() && redirect.service == entry.name &&
      !(entry.subsets && entry.subsets->contains(redirect.service_subset))) {
    return "Redirect.ServiceSubset " + bexpr::quote(redirect.service_subset) +
           " is not a valid subset of " + bexpr::quote(redirect.service);
  }
  return {};
}

std::string refuse_failover(
    const ServiceResolver& entry, const std::string& subset, const ResolverFailover& failover) {
  const auto known = [&](const std::string& name) {
    return entry.subsets && entry.subsets->contains(name);
  };
  const auto bad = "Bad Failover[" + bexpr::quote(subset) + "]";
  if (subset != "*" && !known(subset)) return bad + ": not a valid subset";
  if (failover.service.empty() && failover.service_subset.empty() && failover.name_space.empty() &&
      (!failover.datacenters || failover.datacenters->empty())) {
    return bad + " one of Service, ServiceSubset, Namespace, or Datacenters is required";
  }
  if (!failover.service_subset.empty() &&
      (failover.service.empty() || failover.service == entry.name) &&
      !known(failover.service_subset)) {
    return bad + ".ServiceSubset " + bexpr::quote(failover.service_subset) +
           " is not a valid subset of " + bexpr::quote(failover.service);
  }
  if (failover.datacenters &&
      std::ranges::find(*failover.datacenters, "") != failover.datacenters->end()) {
    return bad + ".Datacenters: found empty datacenter";
  }
  return {};
}

} // namespace

void normalize(ServiceRouter& entry) {
  entry.kind = "service-router";
  if (!entry.routes) return;
  for (auto& route : *entry.routes) {
    if (!route.match || !route.match->http) continue;
    auto& methods = route.match->http->methods;
    if (!methods || methods->empty()) continue; // Consul leaves the namespace alone, too
    for (auto& method : *methods) {
      std::ranges::transform(method, method.begin(), [](char c) {
        return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
      });
    }
    if (route.destination && route.destination->name_space.empty()) {
      route.destination->name_space = "default";
    }
  }
}

void normalize(ServiceSplitter& entry) {
  entry.kind = "service-splitter";
  if (!entry.splits) return;
  for (auto& split : *entry.splits)
    split.weight = static_cast<float>(hundredths(split.weight)) / 100.0F;
}

void normalize(ServiceResolver& entry) {
  entry.kind = "service-resolver";
}

std::string refuse(const ServiceRouter& entry) {
  if (entry.name.empty()) return std::string{kNameless};
  if (auto sentence = refuse_meta(entry.meta); !sentence.empty()) return sentence;
  if (!entry.routes) return {};
  for (std::size_t i = 0; i < entry.routes->size(); ++i) {
    const auto& [match, destination] = (*entry.routes)[i];
    const auto route = "Route[" + std::to_string(i) + "] ";
    const auto* http = match && match->http ? &*match->http : nullptr;
    if (http != nullptr) {
      if (auto sentence = refuse_matches(*http, route); !sentence.empty()) return sentence;
    }
    const auto has_path =
        http != nullptr && !(http->path_exact.empty() && http->path_prefix.empty());
    if (destination && !destination->prefix_rewrite.empty() && !has_path) {
      return route +
             "cannot make use of PrefixRewrite without configuring either PathExact or PathPrefix";
    }
  }
  return {};
}

std::string refuse(const ServiceSplitter& entry) {
  if (entry.name.empty()) return std::string{kNameless};
  if (!entry.splits || entry.splits->empty()) return "no splits configured";
  if (auto sentence = refuse_meta(entry.meta); !sentence.empty()) return sentence;
  std::set<std::tuple<std::string_view, std::string_view, std::string_view>> seen;
  for (const auto& split : *entry.splits) {
    const auto& service = split.service.empty() ? entry.name : split.service;
    // Its own name may be long, and is not compared for each split that leaves it out.
    const auto other = split.service == entry.name ? std::string_view{} : split.service;
    if (!seen.emplace(other, split.service_subset, split.name_space).second) {
      return "split destination occurs more than once: service=" + bexpr::quote(service) +
             ", subset=" + bexpr::quote(split.service_subset) +
             ", namespace=" + bexpr::quote(split.name_space);
    }
  }
  std::int64_t sum = 0;
  for (const auto& split : *entry.splits)
    sum += hundredths(split.weight);
  if (sum == kWhole) return {};
  std::array<char, 64> text{};
  std::snprintf(
      text.data(), text.size(), "%f", static_cast<double>(static_cast<float>(sum) / 100.0F));
  return std::string{"the sum of all split weights must be 100, not "} + text.data();
}

std::string refuse(const ServiceResolver& entry) {
  if (entry.name.empty()) return std::string{kNameless};
  if (auto sentence = refuse_meta(entry.meta); !sentence.empty()) return sentence;
  if (entry.subsets) {
    for (const auto& [name, _] : *entry.subsets) {
      if (name.empty()) return "Subset defined with empty name";
      if (const auto wrong = refuse_subset_name(name); !wrong.empty()) {
        return "Subset " + bexpr::quote(name) + " is invalid: " + std::string{wrong};
      }
    }
  }
  if (!entry.default_subset.empty() &&
      !(entry.subsets && entry.subsets->contains(entry.default_subset))) {
    return "DefaultSubset " + bexpr::quote(entry.default_subset) + " is not a valid subset";
  }
  if (entry.redirect) {
    if (auto sentence = refuse_redirect(entry); !sentence.empty()) return sentence;
  }
  if (entry.failover) {
    for (const auto& [subset, failover] : *entry.failover) {
      if (auto sentence = refuse_failover(entry, subset, failover); !sentence.empty())
        return sentence;
    }
  }
  if (entry.connect_timeout.count() < 0) {
    return "Bad ConnectTimeout '" + format_duration(entry.connect_timeout) + "', must be >= 0";
  }
  return {};
}

} // namespace switchyard::consul
