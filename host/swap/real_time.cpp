#include <host/swap/real_time.hpp>

#include <sys/resource.h>

#include <sched.h>

namespace switchyard::host {
namespace {

bool ordinary() {
  return (::sched_getscheduler(0) & ~SCHED_RESET_ON_FORK) == SCHED_OTHER &&
         ::getpriority(PRIO_PROCESS, 0) == 0;
}

bool run_under(int policy, int priority) {
  const sched_param parameters{.sched_priority = priority};
  return ::sched_setscheduler(0, policy, &parameters) == 0;
}

} // namespace

RealTime::RealTime() noexcept
    : raised_{ordinary() && run_under(SCHED_FIFO | SCHED_RESET_ON_FORK, 1)} {}

RealTime::~RealTime() {
  // The flag stays: to clear it takes CAP_SYS_NICE, and it takes nothing from an ordinary thread.
  if (raised_) run_under(SCHED_OTHER | SCHED_RESET_ON_FORK, 0);
}

} // namespace switchyard::host
