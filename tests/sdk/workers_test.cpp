#include <switchyard/workers.hpp>

#include <gtest/gtest.h>
#include <tests/peer/fake_host.hpp>

#include <future>

namespace switchyard {
namespace {

TEST(Workers, TakeTasksFromTheirStartAndEndWithTheirOwner) {
  peer::FakeHost host;
  std::promise<void> ran;
  Workers workers;
  EXPECT_FALSE(workers.post([] { ADD_FAILURE() << "before the start"; }));
  workers.start(Host{host.get()}, "worker", 2);
  workers.at(Workers::Clock::now() + std::chrono::hours{1}, [] { ADD_FAILURE() << "dropped"; });
  ASSERT_TRUE(workers.post([&] { ran.set_value(); }));
  ran.get_future().wait();
}

} // namespace
} // namespace switchyard
