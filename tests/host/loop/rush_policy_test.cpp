#include <host/loop/rush_policy.hpp>

#include <gtest/gtest.h>

namespace switchyard::host {
namespace {

using namespace std::chrono_literals;

struct HostRushPolicy : testing::Test {
  /// Whether there is a rush after `count` connections, one in each `interval`.
  bool after(int count, RushPolicy::Duration interval) {
    bool rush = false;
    for (int i = 0; i < count; ++i)
      rush = policy.after_turn(now += interval, 1);
    return rush;
  }

  RushPolicy policy;
  RushPolicy::Duration now = 1h;
};

TEST_F(HostRushPolicy, AFewAtOnceAreNone) {
  EXPECT_FALSE(policy.after_turn(now, 16));
  EXPECT_TRUE(policy.after_turn(now, 1));
}

TEST_F(HostRushPolicy, ItTakesMoreThan250ASecond) {
  EXPECT_FALSE(after(10'000, 4ms));
  EXPECT_TRUE(after(100, 3ms));
}

TEST_F(HostRushPolicy, ItEndsSoonHoweverLongItWas) {
  EXPECT_TRUE(after(100'000, 50us));
  EXPECT_TRUE(policy.after_turn(now + 63ms, 0));
  EXPECT_FALSE(policy.after_turn(now + 64ms, 0));
}

} // namespace
} // namespace switchyard::host
