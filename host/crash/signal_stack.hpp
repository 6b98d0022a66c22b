#pragma once

#include <sys/mman.h>

#include <cstddef>
#include <signal.h>

namespace switchyard::host {

/// While it lives, the crash box has a stack on this thread even when that has used up its own
/// (sigaltstack(2)). It takes memory only then. One that is there already, a sanitizer's, stays.
class SignalStack {
public:
  SignalStack() noexcept {
    stack_t stack{};
    if (::sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) return;
    memory_ = ::mmap(
        nullptr, kSize, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    stack = {.ss_sp = memory_, .ss_flags = 0, .ss_size = kSize};
    if (memory_ != MAP_FAILED) ::sigaltstack(&stack, nullptr);
  }

  ~SignalStack() {
    if (memory_ == MAP_FAILED) return;
    const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    ::sigaltstack(&none, nullptr);
    ::munmap(memory_, kSize);
  }

  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

private:
  static constexpr std::size_t kSize = 65'536;

  void* memory_ = MAP_FAILED;
};

} // namespace switchyard::host
