#include <host/loop/processors.hpp>
#include <proto/cgroup/limits.hpp>

#include <algorithm>
#include <fstream>
#include <sched.h>
#include <sstream>
#include <thread>

namespace switchyard::host {

std::uint32_t allowed_processors() {
  std::uint64_t count = std::max(1U, std::thread::hardware_concurrency());
  if (cpu_set_t allowed; ::sched_getaffinity(0, sizeof allowed, &allowed) == 0)
    count = static_cast<std::uint64_t>(CPU_COUNT(&allowed));
  const auto limits = cgroup::own_limits([](const std::string& path) {
    return (std::ostringstream{} << std::ifstream{path}.rdbuf()).str();
  });
  return static_cast<std::uint32_t>(std::min(count, limits.processors));
}

} // namespace switchyard::host
