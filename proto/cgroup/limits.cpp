#include <proto/cgroup/limits.hpp>

#include <algorithm>
#include <sstream>
#include <vector>

namespace switchyard::cgroup {
namespace {

/// The directories of `group` and of those above it, each with a slash at its end.
std::vector<std::string> upwards(const std::string& mount, std::string group) {
  if (!group.ends_with('/')) group += '/';
  std::vector<std::string> all;
  for (auto end = group.find('/'); end != group.npos; end = group.find('/', end + 1))
    all.push_back(mount + group.substr(0, end + 1));
  return all;
}

void limit_processors(Limits& limits, const std::string& quota_and_period) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (std::istringstream{quota_and_period} >> quota >> period && quota > 0 && period > 0)
    limits.processors =
        std::min(limits.processors, static_cast<std::uint64_t>((quota - 1) / period + 1));
}

void limit_memory(Limits& limits, const std::string& text) {
  if (std::int64_t bytes = 0; std::istringstream{text} >> bytes && bytes > 0)
    limits.memory = std::min(limits.memory, static_cast<std::uint64_t>(bytes));
}

} // namespace

Limits own_limits(const ReadFile& read) {
  Limits limits;
  std::istringstream lines{read("/proc/self/cgroup")};
  std::string number;
  std::string controllers;
  std::string group;
  while (std::getline(lines, number, ':') && std::getline(lines, controllers, ':') &&
         std::getline(lines, group)) {
    const auto has = [all = ',' + controllers + ','](const char* one) {
      return all.find(one) != all.npos;
    };
    if (controllers.empty()) {
      for (const auto& directory : upwards("/sys/fs/cgroup", group)) {
        limit_processors(limits, read(directory + "cpu.max"));
        limit_memory(limits, read(directory + "memory.max"));
      }
    }
    if (has(",cpu,")) {
      for (const auto& directory : upwards("/sys/fs/cgroup/cpu", group))
        limit_processors(
            limits,
            read(directory + "cpu.cfs_quota_us") + ' ' + read(directory + "cpu.cfs_period_us"));
    }
    if (has(",memory,")) {
      for (const auto& directory : upwards("/sys/fs/cgroup/memory", group))
        limit_memory(limits, read(directory + "memory.limit_in_bytes"));
    }
  }
  return limits;
}

} // namespace switchyard::cgroup
