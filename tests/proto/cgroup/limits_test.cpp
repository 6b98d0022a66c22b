#include <proto/cgroup/limits.hpp>

#include <gtest/gtest.h>

#include <map>

namespace switchyard::cgroup {
namespace {

TEST(CgroupLimits, AreTheLeastOfAGroupAndThoseAbove) {
  const struct {
    const char* name;
    const char* groups;
    std::map<std::string, std::string> files; ///< below /sys/fs/cgroup
    Limits expected;
  } cases[] = {
      {"no /proc", "", {{"cpu.max", "1 1\n"}}, {}},
      {"none", "0::/\n", {{"cpu.max", "max 100000\n"}, {"memory.max", "max\n"}}, {}},
      {"a container",
       "0::/\n",
       {{"cpu.max", "200000 100000\n"}, {"memory.max", "4096\n"}},
       {2, 4096}},
      {"a part of a processor", "0::/\n", {{"cpu.max", "200001 100000\n"}}, {.processors = 3}},
      {"a unit in a slice",
       "0::/a.slice/b:c.service\n",
       {{"a.slice/cpu.max", "50000 100000\n"},
        {"a.slice/memory.max", "8192\n"},
        {"a.slice/b:c.service/cpu.max", "400000 100000\n"},
        {"a.slice/b:c.service/memory.max", "4096\n"}},
       {1, 4096}},
      {"version 1, mounted as the root",
       "9:name=systemd:/\n4:memory:/docker/1\n2:cpu,cpuacct:/docker/1\n0::/\n",
       {{"cpu/cpu.cfs_quota_us", "300000\n"},
        {"cpu/cpu.cfs_period_us", "100000\n"},
        {"memory/memory.limit_in_bytes", "4096\n"}},
       {3, 4096}},
      {"version 1 without a quota",
       "3:cpuset:/a\n1:cpu:/\n",
       {{"cpu/cpu.cfs_quota_us", "-1\n"},
        {"cpu/cpu.cfs_period_us", "100000\n"},
        {"cpu/a/cpu.cfs_quota_us", "1\n"},
        {"cpu/a/cpu.cfs_period_us", "1\n"}},
       {}},
      {"nonsense", "0::/\n", {{"cpu.max", "1 0\n"}, {"memory.max", "99999999999999999999\n"}}, {}},
  };

  for (const auto& c : cases) {
    SCOPED_TRACE(c.name);
    std::map<std::string, std::string> files{{"/proc/self/cgroup", c.groups}};
    for (const auto& [name, text] : c.files)
      files["/sys/fs/cgroup/" + name] = text;
    const auto limits = own_limits([&](const std::string& path) { return files[path]; });
    EXPECT_EQ(limits.processors, c.expected.processors);
    EXPECT_EQ(limits.memory, c.expected.memory);
  }
}

} // namespace
} // namespace switchyard::cgroup
