#include <host/loop/loop.hpp>

#include <boost/asio/post.hpp>
#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <sched.h>
#include <stdexcept>
#include <thread>

namespace switchyard::host {
namespace {

using namespace std::chrono_literals;

constexpr int kRush = 1'000; // connections
constexpr auto kPatience = 30s;

/// The scheduling policy under which `loop` runs a handler that accepts so many.
int policy_while_accepting(Loop& loop, int connections) {
  const auto policy = std::make_shared<std::promise<int>>();
  auto told = policy->get_future();
  boost::asio::post(loop.executor(), [&loop, connections, policy] {
    for (int i = 0; i < connections; ++i)
      loop.count_accepted();
    policy->set_value(::sched_getscheduler(0));
  });
  if (told.wait_for(kPatience) != std::future_status::ready)
    throw std::runtime_error{"the loop runs no handler"};
  return told.get();
}

bool comes_to(int policy, Loop& loop, int connections) {
  const auto limit = Loop::Clock::now() + kPatience;
  while (policy_while_accepting(loop, connections) != policy) {
    if (Loop::Clock::now() > limit) return false;
  }
  return true;
}

/// A thread begins under the policy of the one that starts it.
void start_under(int policy, Loop& loop) {
  std::thread{[&] {
    const sched_param none{};
    EXPECT_EQ(::sched_setscheduler(0, policy, &none), 0);
    loop.start();
  }}.join();
}

TEST(HostLoop, PreemptsNobodyInARushAndAgainAfterIt) {
  Loop loop{0, 0us};
  start_under(SCHED_OTHER, loop);
  EXPECT_EQ(policy_while_accepting(loop, 1), SCHED_OTHER);
  EXPECT_TRUE(comes_to(SCHED_BATCH, loop, kRush));
  EXPECT_TRUE(comes_to(SCHED_OTHER, loop, 0));
}

TEST(HostLoop, KeepsAPolicyThatTheOperatorHasChosen) {
  Loop loop{0, 0us};
  start_under(SCHED_IDLE, loop);
  for (int turn = 0; turn < 20; ++turn)
    EXPECT_EQ(policy_while_accepting(loop, kRush), SCHED_IDLE);
}

} // namespace
} // namespace switchyard::host
