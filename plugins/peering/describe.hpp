#pragma once

#include <boost/json/object.hpp>
#include <consul/peering.pb.h>

#include <chrono>
#include <string_view>

namespace switchyard::peering {

/// A peering as operators are shown it; the shape is in the README. `why` its last stream has
/// failed; `now` is since 1970.
[[nodiscard]] boost::json::object describe(
    const hashicorp::consul::internal::peering::Peering& peering,
    std::string_view why,
    std::chrono::seconds now);

} // namespace switchyard::peering
