#include <host/swap/real_time.hpp>

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <tests/host/swap/policy.hpp>

#include <sched.h>
#include <thread>

namespace switchyard::host {
namespace {

/// Policy and nice value belong to a thread, so those of the other tests stay.
void on_another_thread(const auto& work) {
  std::thread{work}.join();
}

/// That of RealTime here: real time if the kernel gives it to this process and nobody has niced it.
int best_policy() {
  int best = policy();
  if (best != SCHED_OTHER || ::getpriority(PRIO_PROCESS, 0) != 0) return best;
  on_another_thread([&] {
    const sched_param lowest{.sched_priority = 1};
    if (::sched_setscheduler(0, SCHED_FIFO, &lowest) == 0) best = SCHED_FIFO;
  });
  return best;
}

TEST(RealTime, LastsAsLongAsItLivesEachTime) {
  on_another_thread([before = policy(), best = best_policy()] {
    for (int time = 0; time < 2; ++time) {
      {
        const RealTime raised;
        EXPECT_EQ(policy(), best);
      }
      EXPECT_EQ(policy(), before);
    }
  });
}

TEST(RealTime, IsNotInheritedByAThreadThatMayRunAPlugin) {
  on_another_thread([before = policy()] {
    const RealTime raised;
    on_another_thread([&] { EXPECT_EQ(policy(), before); });
  });
}

TEST(RealTime, LeavesThePolicyThatTheOperatorHasChosen) {
  on_another_thread([] {
    const sched_param none{};
    ASSERT_EQ(::sched_setscheduler(0, SCHED_IDLE, &none), 0);
    {
      const RealTime raised;
      EXPECT_EQ(policy(), SCHED_IDLE);
    }
    EXPECT_EQ(policy(), SCHED_IDLE);
  });
}

TEST(RealTime, LeavesAServerThatIsNice) {
  on_another_thread([before = policy()] {
    ASSERT_EQ(::setpriority(PRIO_PROCESS, 0, 19), 0);
    const RealTime raised;
    EXPECT_EQ(policy(), before);
  });
}

} // namespace
} // namespace switchyard::host
