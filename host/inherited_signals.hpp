#pragma once

#include <csignal>

namespace switchyard::host {

/// Undoes what outlasts the exec of whoever has started this program (signal(7)). With SIGCHLD
/// ignored the kernel reaps our children, and does not tell how they have ended; with SIGTERM
/// blocked nothing but SIGKILL would end a server. Before any thread is started.
inline void reset_inherited_signals() noexcept {
  std::signal(SIGCHLD, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

} // namespace switchyard::host
