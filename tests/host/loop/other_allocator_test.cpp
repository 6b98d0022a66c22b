#include <host/loop/memory_trim.hpp>

#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <thread>

namespace switchyard::host {
namespace {

[[noreturn]] void trim_twice_at_once() {
  std::atomic<int> absent{2};
  const auto trim = [&absent] {
    for (--absent; absent != 0;) { // who slept would wake too late
    }
    trim_heap();
  };
  std::thread first{trim};
  std::thread second{trim};
  first.join();
  second.join();
  std::_Exit(EXIT_SUCCESS);
}

// Only the first trims of a process can meet in a heap that is not set up, hence many processes.
TEST(OtherAllocatorDeathTest, TwoLoopsTrimForTheFirstTimeAtOnce) {
  for (int process = 0; process < 100 && !HasFailure(); ++process)
    EXPECT_EXIT(trim_twice_at_once(), testing::ExitedWithCode(EXIT_SUCCESS), "");
}

} // namespace
} // namespace switchyard::host
