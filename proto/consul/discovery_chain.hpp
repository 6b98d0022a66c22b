#pragma once

#include <proto/consul/chain_entries.hpp>
#include <proto/consul/config_defaults.hpp>
#include <proto/consul/gateway_entries.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace switchyard::consul {

/// Where the entries are that chains are made of. What is asked for is called with a service's name
/// and gives null without an entry; what it gives lives as long as this.
struct ChainEntries {
  std::function<const ServiceRouter*(std::string_view service)> router;
  std::function<const ServiceSplitter*(std::string_view service)> splitter;
  std::function<const ServiceResolver*(std::string_view service)> resolver;
  std::function<const ServiceDefaults*(std::string_view service)> defaults;
  std::string protocol; ///< of all services that have no defaults; empty: nothing says one

  /// Told of the work as it is done, in about bytes, and may throw. Each chain has a bound of its
  /// own, but a change may touch any number of them.
  std::function<void(std::size_t work)> spend = [](std::size_t) {};
};

/// What the chain of a service comes to.
struct Chain {
  std::string protocol; ///< of all services in it, in small letters
  std::string problem;  ///< why it cannot be, in Consul's words; empty if it can
  bool chooses = false; ///< has a router or a splitter
};

/// Follows the chain of a service: its router, the splitters behind that, the resolvers behind
/// those. Source: Consul 1.8.7, what it answered
/// (tests/vectors/consul-dialogues/chain_entries.txt).
[[nodiscard]] Chain follow_chain(const ChainEntries& entries, std::string_view service);

/// What is written when a gateway is looked at.
enum class Written : std::uint8_t {
  Gateway,
  Chain, ///< of one of its services; a tcp listener then takes any that does not choose
};

/// Why a listener cannot serve its services, whose chains have other protocols; empty if it can.
[[nodiscard]] std::string
refuse_protocols(const ChainEntries& entries, const IngressGateway& gateway, Written written);

/// The services that an entry sends requests to, without its own but where a router always does.
[[nodiscard]] std::set<std::string, std::less<>> services_behind(const ServiceRouter& entry);
[[nodiscard]] std::set<std::string, std::less<>> services_behind(const ServiceSplitter& entry);
[[nodiscard]] std::set<std::string, std::less<>> services_behind(const ServiceResolver& entry);
[[nodiscard]] std::set<std::string, std::less<>> services_behind(const IngressGateway& entry);

} // namespace switchyard::consul
