#pragma once

#include <initializer_list>
#include <signal.h>

namespace switchyard::host {

/// While it lives, threads that are started here begin with signals blocked: they are the main
/// thread's. Not those of a fault: blocked, one ends the process without its handler
/// (sigprocmask(2)), and so without a word of the crash box. One thread.
class SignalsBlocked {
public:
  SignalsBlocked() noexcept {
    sigset_t all;
    sigfillset(&all);
    for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS})
      sigdelset(&all, fault);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }

  ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;

private:
  sigset_t before_;
};

} // namespace switchyard::host
