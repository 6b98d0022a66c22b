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

TEST(Workers, StartAllOrNone) {
  peer::FakeHost host;
  Workers workers;
  for (const int given : {0, 1}) {
    host.threads_max = given;
    EXPECT_THROW(workers.start(Host{host.get()}, "worker", 2), Failure);
    EXPECT_EQ(host.threads, 0);
    EXPECT_FALSE(workers.post([] { ADD_FAILURE() << "without threads"; }));
  }
  host.threads_max = 2;
  workers.start(Host{host.get()}, "worker", 2);
  EXPECT_EQ(host.threads, 2);
}

} // namespace
} // namespace switchyard
