#pragma once

#include <sched.h>

namespace switchyard::host {

/// The scheduling policy of the calling thread, without flags.
inline int policy() {
  return ::sched_getscheduler(0) & ~SCHED_RESET_ON_FORK;
}

} // namespace switchyard::host
