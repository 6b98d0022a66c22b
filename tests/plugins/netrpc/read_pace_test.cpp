#include <plugins/netrpc/read_pace.hpp>

#include <gtest/gtest.h>

#include <vector>

namespace switchyard::netrpc {
namespace {

using namespace std::chrono_literals;

struct NetrpcReadPace : testing::Test {
  /// The pause after a thousand requests, one each `interval`, that `callers` make in turn.
  ReadPace::Duration after(std::size_t callers, ReadPace::Duration interval) {
    std::vector<ReadPace::Mark> marks(callers);
    ReadPace::Duration pause{};
    for (std::size_t request = 0; request < 1000; ++request) {
      pause = pace.after_read(now += interval, open);
      pace.heard(marks[request % callers], request % callers < deferred);
    }
    return pause;
  }

  ReadPace pace;
  std::uint32_t open = 1000;
  std::size_t deferred = 0; ///< callers
  ReadPace::Duration now = 1h;
};

TEST_F(NetrpcReadPace, GrowsWithTheCallersUpToALimit) {
  EXPECT_EQ(after(16, 20us), 64us);
  EXPECT_EQ(after(40, 20us), 160us);
  EXPECT_EQ(after(300, 20us), 200us);
}

TEST_F(NetrpcReadPace, GrowsFurtherWhileMostCallsAreAnsweredLater) {
  deferred = 100;
  EXPECT_EQ(after(8, 20us), 0us);
  EXPECT_EQ(after(128, 20us), 512us);
  EXPECT_EQ(after(190, 20us), 600us);
  EXPECT_EQ(after(300, 20us), 200us);
}

TEST_F(NetrpcReadPace, LetsNobodyWaitAmongFewOrSlowCallers) {
  EXPECT_EQ(after(1, 20us), 0us);
  EXPECT_EQ(after(8, 20us), 0us);
  EXPECT_EQ(after(1000, 1ms), 0us);
  open = 1;
  EXPECT_EQ(after(1000, 20us), 0us) << "a new stream for each call";
}

TEST_F(NetrpcReadPace, EndsWithTheCrowd) {
  ASSERT_GT(after(128, 20us), 0us);
  EXPECT_EQ(after(1, 20us), 0us);
  ASSERT_GT(after(128, 20us), 0us);
  EXPECT_EQ(pace.after_read(now + 1s, open), 0us);
}

} // namespace
} // namespace switchyard::netrpc
