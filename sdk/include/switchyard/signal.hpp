#pragma once

#include <atomic>
#include <coroutine>

namespace switchyard {

/// Lets one coroutine wait until anybody says something, again and again. What is said while it
/// does not wait ends its next wait at once. It must not be destroyed while it waits. Any thread.
class Signal {
public:
  /// May go on with the coroutine inside.
  void give() noexcept {
    void* const before = waiting_.exchange(given());
    if (before != nullptr && before != given())
      std::coroutine_handle<>::from_address(before).resume();
  }

  auto operator co_await() noexcept {
    struct Wait {
      std::atomic<void*>& waiting;

      [[nodiscard]] bool await_ready() const noexcept { return false; }

      /// Not inlined: the coroutine may have gone on before this returns.
      [[nodiscard, gnu::noinline]] bool
      await_suspend(std::coroutine_handle<> handle) const noexcept {
        void* nobody = nullptr;
        return waiting.compare_exchange_strong(nobody, handle.address());
      }

      void await_resume() const noexcept { waiting = nullptr; }
    };

    return Wait{waiting_};
  }

private:
  /// Stands for something that was said; no coroutine has this address.
  [[nodiscard]] void* given() noexcept { return &waiting_; }

  std::atomic<void*> waiting_ = nullptr;
};

} // namespace switchyard
