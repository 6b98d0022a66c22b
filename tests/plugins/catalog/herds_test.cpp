#include <plugins/catalog/query/herds.hpp>

#include <gtest/gtest.h>

#include <stdexcept>
#include <utility>

namespace switchyard::catalog {
namespace {

/// A read gives the number of reads so far.
class HerdsTest : public testing::Test {
protected:
  int turn(const std::shared_ptr<Herds<int>::Herd>& herd, int at_least = 0) {
    herds.close(*herd);
    return *herd->result([this] { return ++reads; }, [&](int read) { return read >= at_least; });
  }

  Herds<int> herds;
  int reads = 0;
};

TEST_F(HerdsTest, ReadsOnceForAllWhoWaitWithAQuestion) {
  const auto first = herds.join("web");
  const auto other = herds.join("db");
  const auto second = herds.join("web");
  EXPECT_EQ(turn(first), 1);
  EXPECT_EQ(turn(other), 2);
  EXPECT_EQ(turn(second), 1);
}

TEST_F(HerdsTest, TellsNobodyWhatWasBeingReadWhenItCame) {
  const auto first = herds.join("web");
  const auto second = herds.join("web");
  herds.close(*first);
  const auto late = herds.join("web");
  static_cast<void>(first->result([this] { return ++reads; }, [](int) { return true; }));
  EXPECT_EQ(turn(second), 1);
  const auto later = herds.join("web"); // the second has not closed the herd of the late one
  EXPECT_EQ(turn(late), 2);
  EXPECT_EQ(turn(later), 2);
}

TEST_F(HerdsTest, ReadsAgainForWhoNeedsMore) {
  const auto first = herds.join("web");
  const auto second = herds.join("web");
  const auto third = herds.join("web");
  EXPECT_EQ(turn(first), 1);
  EXPECT_EQ(turn(second, 2), 2);
  EXPECT_EQ(turn(third, 2), 2);
}

TEST_F(HerdsTest, KeepsAFailureFromTheOthers) {
  const auto first = herds.join("web");
  const auto second = herds.join("web");
  const auto fail = []() -> int { throw std::runtime_error{"given up"}; };
  herds.close(*first);
  EXPECT_THROW(
      static_cast<void>(first->result(fail, [](int) { return true; })), std::runtime_error);
  EXPECT_EQ(turn(second), 1);
}

TEST_F(HerdsTest, KeepsNothingOnceAllHaveLeft) {
  auto only = herds.join("web");
  const std::weak_ptr herd = only;
  EXPECT_EQ(turn(std::exchange(only, nullptr)), 1);
  EXPECT_TRUE(herd.expired());
}

} // namespace
} // namespace switchyard::catalog
