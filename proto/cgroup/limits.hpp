#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace switchyard::cgroup {

/// UINT64_MAX where there is none; never 0.
struct Limits {
  std::uint64_t processors = UINT64_MAX; ///< how many its quota of time keeps busy, rounded up
  std::uint64_t memory = UINT64_MAX;     ///< bytes
};

/// The text of a file; empty when it cannot be read.
using ReadFile = std::function<std::string(const std::string& path)>;

/// Those of this process.
[[nodiscard]] Limits own_limits(const ReadFile& read);

} // namespace switchyard::cgroup
