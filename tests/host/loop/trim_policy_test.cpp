#include <host/loop/trim_policy.hpp>

#include <gtest/gtest.h>

namespace switchyard::host {
namespace {

constexpr auto kWorthwhile = TrimPolicy::kWorthwhile;

void open(TrimPolicy& policy, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i)
    policy.opened();
}

void end(TrimPolicy& policy, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i)
    policy.ended();
}

TEST(TrimPolicy, IsDueOnceHalfOfThePeakHasGone) {
  TrimPolicy policy;
  open(policy, 1'000);
  EXPECT_FALSE(policy.due(0));
  end(policy, 499);
  EXPECT_FALSE(policy.due(0));
  end(policy, 1);
  EXPECT_TRUE(policy.due(0));
}

TEST(TrimPolicy, IsNotDueForAFew) {
  TrimPolicy policy;
  open(policy, kWorthwhile - 1);
  end(policy, kWorthwhile - 1);
  EXPECT_FALSE(policy.due(0));
  open(policy, kWorthwhile);
  end(policy, kWorthwhile);
  EXPECT_TRUE(policy.due(0));
}

TEST(TrimPolicy, IsDueForOneThatTookMuchOnceItHasGone) {
  constexpr auto kMuch = TrimPolicy::kWorthwhileBytes;
  TrimPolicy policy;
  EXPECT_FALSE(policy.due(kMuch));
  open(policy, 1);
  EXPECT_FALSE(policy.due(kMuch));
  end(policy, 1);
  EXPECT_FALSE(policy.due(kMuch - 1));
  EXPECT_TRUE(policy.due(kMuch));
  policy.trimmed(kMuch);
  EXPECT_FALSE(policy.due(kMuch));
}

TEST(TrimPolicy, IsDueAgainWhenWhoTookMuchWasStillThere) {
  TrimPolicy policy;
  open(policy, 2);
  end(policy, 1);
  policy.trimmed(TrimPolicy::kWorthwhileBytes);
  open(policy, 1);
  end(policy, 1);
  EXPECT_FALSE(policy.due(0)) << "another one has come and gone";
  end(policy, 1);
  EXPECT_TRUE(policy.due(0));
  policy.trimmed(0);
  open(policy, 1);
  end(policy, 1);
  EXPECT_FALSE(policy.due(0));
}

TEST(TrimPolicy, IsNotDueWhileOthersCome) {
  TrimPolicy policy;
  open(policy, 1'000);
  for (int i = 0; i < 10'000; ++i) {
    end(policy, 100);
    EXPECT_FALSE(policy.due(0));
    open(policy, 100);
  }
}

TEST(TrimPolicy, IsNoLongerDueWhenTheyCameBack) {
  TrimPolicy policy;
  open(policy, 1'000);
  end(policy, 1'000);
  open(policy, 501);
  EXPECT_FALSE(policy.due(0));
}

TEST(TrimPolicy, CountsFromTheLastTime) {
  TrimPolicy policy;
  open(policy, 1'000);
  end(policy, 600);
  policy.trimmed(0);
  EXPECT_FALSE(policy.due(0));
  end(policy, 199);
  EXPECT_FALSE(policy.due(0));
  end(policy, 1);
  EXPECT_TRUE(policy.due(0));
  EXPECT_EQ(policy.open(), 200);
}

} // namespace
} // namespace switchyard::host
