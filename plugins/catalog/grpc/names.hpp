#pragma once

#include <plugins/catalog/config.hpp>
#include <plugins/catalog/store/reader.hpp>
#include <proto/dns/query.hpp>
#include <proto/dns/reply.hpp>

namespace switchyard::catalog {

/// What a query for a name in the domain is answered: nodes, services that are not critical, in
/// any order, and addresses that such an answer has named. Source: Consul 1.8.7's documentation of
/// its DNS interface.
[[nodiscard]] dns::Reply
look_up_name(const Reader& state, const Config& config, const dns::Query& query);

} // namespace switchyard::catalog
