#include <switchyard/failure.hpp>

#include <plugins/peering/config.hpp>
#include <proto/settings/address.hpp>
#include <proto/settings/table.hpp>

#include <algorithm>

namespace switchyard::peering {

Config parse_config(std::string_view json) {
  settings::Table table{json};
  Config config;
  constexpr std::string_view kAddresses =
      "a list of \"host:port\", what other clusters dial: not 0.0.0.0 or [::]";
  table.read("addresses", config.addresses, kAddresses);
  if (!std::ranges::all_of(config.addresses, &settings::can_be_advertised))
    table.refuse("addresses", kAddresses);
  table.read("datacenter", config.datacenter, 64);
  table.read("tls", config.tls);
  if (const auto problem = table.finish()) throw Failure{SY_INVALID, *problem};
  return config;
}

} // namespace switchyard::peering
