#pragma once

#include <cstdint>

namespace switchyard::host {

/// How many processors this thread can keep busy: those that it may run on (taskset(1), a cpuset),
/// and no more than the quota of its cgroup pays for. Where the kernel does not say, the machine's.
[[nodiscard]] std::uint32_t allowed_processors();

} // namespace switchyard::host
