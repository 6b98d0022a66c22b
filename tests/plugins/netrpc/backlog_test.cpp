#include <plugins/netrpc/backlog.hpp>

#include <gtest/gtest.h>

namespace switchyard::netrpc {
namespace {

using namespace std::chrono_literals;

class NetrpcBacklog : public testing::Test {
protected:
  NetrpcBacklog() { backlog.add(Backlog::kBytesMax + 1); }

  Backlog backlog;
  const Backlog::Clock::time_point now{1h};
};

TEST_F(NetrpcBacklog, SlowsLargeAnswersDownByTheirSizeUpToALimit) {
  EXPECT_EQ(backlog.pause(4096, now), 0ms);
  EXPECT_EQ(backlog.pause(100'000, now), 3ms);
  EXPECT_EQ(backlog.pause(1'000'000'000, now), 50ms);
}

TEST_F(NetrpcBacklog, SlowsNobodyDownOnceThereIsRoom) {
  backlog.add(-1);
  EXPECT_EQ(backlog.pause(100'000, now), 0ms);
}

TEST_F(NetrpcBacklog, SlowsNobodyDownWhileTheLoopStandsStill) {
  backlog.asked(now);
  EXPECT_EQ(backlog.pause(100'000, now + 100ms), 3ms);
  EXPECT_EQ(backlog.pause(100'000, now + 101ms), 0ms);
  backlog.came();
  EXPECT_EQ(backlog.pause(100'000, now + 1h), 3ms);
}

} // namespace
} // namespace switchyard::netrpc
