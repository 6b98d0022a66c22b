#include <switchyard/visitors.hpp>

#include <gtest/gtest.h>

namespace switchyard {
namespace {

TEST(Visitors, AreInsideUntilTheLastHasLeft) {
  Visitors threads;
  EXPECT_TRUE(threads.have_left({}));
  {
    const Visitors::Inside one{threads};
    {
      const Visitors::Inside other{threads};
      EXPECT_FALSE(threads.have_left({}));
    }
    EXPECT_FALSE(threads.have_left({}));
  }
  EXPECT_TRUE(threads.have_left({}));
}

} // namespace
} // namespace switchyard
