#pragma once

#include <algorithm>
#include <cstdint>
#include <sched.h>
#include <thread>

namespace switchyard::host {

/// On how many processors this thread may run: taskset(1), systemd's CPUAffinity and a container's
/// cpuset count, a quota of time does not. Where the kernel does not say, those of the machine.
[[nodiscard]] inline std::uint32_t allowed_processors() noexcept {
  cpu_set_t allowed;
  if (::sched_getaffinity(0, sizeof allowed, &allowed) != 0)
    return std::max(1U, std::thread::hardware_concurrency());
  return static_cast<std::uint32_t>(CPU_COUNT(&allowed));
}

} // namespace switchyard::host
