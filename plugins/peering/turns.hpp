#pragma once

#include <switchyard/signal.hpp>
#include <switchyard/task.hpp>

#include <deque>
#include <memory>

namespace switchyard::peering {

/// A mutex for the coroutines of one thread, which they get in the order in which they ask.
class Turns {
  struct Pass {
    void operator()(Turns* turns) const noexcept {
      turns->taken_ = !turns->waiting_.empty();
      if (!turns->taken_) return;
      auto* const next = turns->waiting_.front();
      turns->waiting_.pop_front();
      next->give();
    }
  };

public:
  /// The next one goes on inside of its destructor.
  using Turn = std::unique_ptr<Turns, Pass>;

  [[nodiscard]] Task<Turn> take() {
    if (taken_) {
      Signal passed;
      waiting_.push_back(&passed);
      co_await passed;
    }
    taken_ = true;
    co_return Turn{this};
  }

private:
  std::deque<Signal*> waiting_;
  bool taken_ = false;
};

} // namespace switchyard::peering
