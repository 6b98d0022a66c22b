#include "simulation/cluster.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <iterator>
#include <sstream>
#include <string>

namespace switchyard::raft::simulation {
namespace {

// Shares are tests that run beside each other, seeds those of one share.
#ifdef __SANITIZE_ADDRESS__
// What a seed decides is the same here, and takes several times as long.
constexpr std::uint64_t kShares = 16;
constexpr std::uint64_t kSeeds = 12; // fewer say too little of how much gets done
constexpr std::uint64_t kSeedsSoaked = 200;
#else
constexpr std::uint64_t kShares = 128;
constexpr std::uint64_t kSeeds = 80;
constexpr std::uint64_t kSeedsSoaked = 7'813; // a million of all shares
#endif

std::uint64_t number(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

/// Where it is noted that these seeds have passed in this very program: a soak takes an hour, and
/// one that was interrupted goes on from there.
std::filesystem::path note_of(std::uint64_t first, std::uint64_t seeds) {
  const auto program = std::filesystem::read_symlink("/proc/self/exe");
  std::ifstream file{program, std::ios::binary};
  const std::string content{std::istreambuf_iterator<char>{file}, {}};
  return program.parent_path() / "simulated" /
         (std::to_string(std::hash<std::string>{}(content)) + "-" + std::to_string(first) + "-" +
          std::to_string(seeds));
}

/// SWITCHYARD_RAFT_SEEDS sets the number for each share, SWITCHYARD_RAFT_SEED the first of them
/// all.
class RaftSimulation : public testing::TestWithParam<std::uint64_t> {};

TEST_P(RaftSimulation, HoldsWhatRaftPromises) {
  const bool soak = number("SWITCHYARD_SOAK", 0) != 0;
  const auto seeds = number("SWITCHYARD_RAFT_SEEDS", soak ? kSeedsSoaked : kSeeds);
  const auto first = number("SWITCHYARD_RAFT_SEED", 1) + GetParam() * seeds;
  const auto note = soak ? note_of(first, seeds) : std::filesystem::path{};
  if (soak && std::filesystem::exists(note)) {
    std::ifstream passed{note};
    std::cout << "before, in the same program: " << passed.rdbuf();
    return;
  }
  Outcomes sum;
  std::uint64_t stuck = 0;
  for (auto seed = first; seed < first + seeds; ++seed) {
    const auto outcomes = simulate(seed);
    ASSERT_EQ(outcomes.violation, "")
        << "again: SWITCHYARD_RAFT_SEEDS=1 SWITCHYARD_RAFT_SEED=" << seed
        << " plugins_raft_simulation "
        << "--gtest_filter='*HoldsWhatRaftPromises/0'";
    sum.committed += outcomes.committed;
    sum.acknowledged += outcomes.acknowledged;
    sum.reads += outcomes.reads;
    sum.changes += outcomes.changes;
    sum.transfers += outcomes.transfers;
    sum.elections += outcomes.elections;
    stuck += outcomes.stuck ? 1 : 0;
  }
  // A simulation in which nothing gets done would hold everything.
  EXPECT_GT(sum.acknowledged, 10 * seeds);
  EXPECT_LE(stuck, 1 + seeds / 20);
  std::ostringstream said;
  said << seeds << " seeds: " << sum.committed << " entries, " << sum.acknowledged << " writes, "
       << sum.reads << " reads, " << sum.changes << " changes, " << sum.transfers << " transfers, "
       << sum.elections << " terms, " << stuck << " stuck\n";
  std::cout << said.str();
  if (!soak || HasFailure()) return;
  std::filesystem::create_directories(note.parent_path());
  std::ofstream{note} << said.str();
}

INSTANTIATE_TEST_SUITE_P(Share, RaftSimulation, testing::Range(std::uint64_t{0}, kShares));

/// Seeds that have found something, in the core or in the simulation.
TEST(RaftSimulationSeeds, FindNothingAnyMore) {
  // 43395: a leader that is elected at the last moment of peace has not committed anything yet.
  // 259632: a follower that is far behind when the simulation ends.
  // 348040: one of two voters has an old log and votes for itself 200 times.
  for (const std::uint64_t seed : {43395, 259632, 348040})
    EXPECT_EQ(simulate(seed).violation, "") << seed;
}

TEST(RaftSimulationSeeds, DecideEverything) {
  for (std::uint64_t seed : {1, 2, 3}) {
    const auto once = simulate(seed);
    EXPECT_EQ(once.trace, simulate(seed).trace);
    EXPECT_NE(once.trace, simulate(seed + 1).trace);
  }
}

} // namespace
} // namespace switchyard::raft::simulation
