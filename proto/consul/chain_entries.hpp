#pragma once

#include <proto/consul/groups.hpp>
#include <proto/consul/structure.hpp>
#include <proto/consul/value.hpp>

#include <chrono>
#include <optional>
#include <string>

namespace switchyard::consul {

// The kinds of config entry that say where requests for a service go: its router chooses by what a
// request is, its splitter by chance, its resolver which instances there are. Source: Consul 1.8.7,
// what it answered (tests/vectors/consul-dialogues/chain_entries.txt).

/// Exactly one of `present` to `regex` says what the value has to be.
struct HeaderMatch {
  std::string name;
  bool present = false;
  std::string exact;
  std::string prefix;
  std::string suffix;
  std::string regex;
  bool invert = false;

  static Structure structure();
  friend bool operator==(const HeaderMatch&, const HeaderMatch&) = default;
};

struct QueryParamMatch {
  std::string name;
  bool present = false;
  std::string exact;
  std::string regex;

  static Structure structure();
  friend bool operator==(const QueryParamMatch&, const QueryParamMatch&) = default;
};

struct HttpMatch {
  std::string path_exact;
  std::string path_prefix;
  std::string path_regex;
  List<HeaderMatch> header;
  List<QueryParamMatch> query_param;
  List<std::string> methods;

  static Structure structure();
  friend bool operator==(const HttpMatch&, const HttpMatch&) = default;
};

struct RouteMatch {
  std::optional<HttpMatch> http;

  static Structure structure();
  friend bool operator==(const RouteMatch&, const RouteMatch&) = default;
};

struct RouteDestination {
  std::string service; ///< empty: the one that the router is of
  std::string service_subset;
  std::string name_space;
  std::string prefix_rewrite;
  std::chrono::nanoseconds request_timeout{0};
  std::uint32_t num_retries = 0;
  bool retry_on_connect_failure = false;
  List<std::uint32_t> retry_on_status_codes;

  static Structure structure();
  friend bool operator==(const RouteDestination&, const RouteDestination&) = default;
};

struct ServiceRoute {
  std::optional<RouteMatch> match;
  std::optional<RouteDestination> destination;

  static Structure structure();
  friend bool operator==(const ServiceRoute&, const ServiceRoute&) = default;
};

/// Of the kind "service-router".
struct ServiceRouter : RaftIndex {
  std::string kind;
  std::string name;
  List<ServiceRoute> routes;
  Map<std::string> meta;

  static Structure structure();
  friend bool operator==(const ServiceRouter&, const ServiceRouter&) = default;
};

struct ServiceSplit {
  float weight = 0;    ///< percent, in hundredths
  std::string service; ///< empty: the one that the splitter is of
  std::string service_subset;
  std::string name_space;

  static Structure structure();
  friend bool operator==(const ServiceSplit&, const ServiceSplit&) = default;
};

/// Of the kind "service-splitter".
struct ServiceSplitter : RaftIndex {
  std::string kind;
  std::string name;
  List<ServiceSplit> splits;
  Map<std::string> meta;

  static Structure structure();
  friend bool operator==(const ServiceSplitter&, const ServiceSplitter&) = default;
};

struct ResolverSubset {
  std::string filter; ///< of instances
  bool only_passing = false;

  static Structure structure();
  friend bool operator==(const ResolverSubset&, const ResolverSubset&) = default;
};

struct ResolverRedirect {
  std::string service;
  std::string service_subset;
  std::string name_space;
  std::string datacenter;

  static Structure structure();
  friend bool operator==(const ResolverRedirect&, const ResolverRedirect&) = default;
};

struct ResolverFailover {
  std::string service;
  std::string service_subset;
  std::string name_space;
  List<std::string> datacenters;

  static Structure structure();
  friend bool operator==(const ResolverFailover&, const ResolverFailover&) = default;
};

/// Of the kind "service-resolver".
struct ServiceResolver : RaftIndex {
  std::string kind;
  std::string name;
  std::string default_subset;
  Map<ResolverSubset> subsets;
  std::optional<ResolverRedirect> redirect;
  Map<ResolverFailover> failover; ///< by subset, "*" for all others
  std::chrono::nanoseconds connect_timeout{0};
  Map<std::string> meta;

  static Structure structure();
  friend bool operator==(const ServiceResolver&, const ServiceResolver&) = default;
};

/// Makes of an entry what is stored.
void normalize(ServiceRouter& entry);
void normalize(ServiceSplitter& entry);
void normalize(ServiceResolver& entry);

/// Why ConfigEntry.Apply refuses a normalized entry whatever else there is, in Consul's words;
/// empty if it does not.
[[nodiscard]] std::string refuse(const ServiceRouter& entry);
[[nodiscard]] std::string refuse(const ServiceSplitter& entry);
[[nodiscard]] std::string refuse(const ServiceResolver& entry);

} // namespace switchyard::consul
