#pragma once

#include <boost/json/object.hpp>
#include <boost/system/result.hpp>

#include <chrono>
#include <cstdint>
#include <string>

namespace switchyard::host {

/// A share of the new connections goes to the new generation for a time, before the flip.
struct CanaryTerms {
  std::uint32_t share = 0; ///< of a hundred
  std::chrono::milliseconds time{0};

  friend bool operator==(const CanaryTerms&, const CanaryTerms&) = default;
};

/// A tenth of it and a minute are less than the command line waits for a line.
inline constexpr std::chrono::hours kCanaryLongest{1};

/// Those of a request `plugin.canary` (host/control/README.md). Else a sentence. Pure.
[[nodiscard]] boost::system::result<CanaryTerms, std::string>
canary_terms(const boost::json::object& request);

} // namespace switchyard::host
