#pragma once

#include <switchyard/outstanding.hpp>

#include <atomic>
#include <chrono>
#include <optional>
#include <utility>

namespace switchyard::catalog {

/// The reads of other plugins. Each keeps the state open until their code returns, and a state that
/// is let go while it is open can be opened by no version. Any thread.
class ForeignReads {
public:
  /// To be held for the whole of one; nothing while none is admitted.
  [[nodiscard]] std::optional<Outstanding::Token> begin() {
    auto token = under_way_.begin(); // first: give_up() sees this, or this sees give_up()
    return admitted_ ? std::optional{std::move(token)} : std::nullopt;
  }

  /// False: one that is under way is to end.
  [[nodiscard]] bool admitted() const noexcept { return admitted_; }

  /// Admits none until admit(), and waits for those that have begun; false when that takes longer
  /// than `limit`.
  [[nodiscard]] bool give_up(std::chrono::nanoseconds limit) {
    admitted_ = false;
    return under_way_.wait(limit);
  }

  void admit() noexcept { admitted_ = true; }

private:
  std::atomic<bool> admitted_ = true;
  Outstanding under_way_;
};

} // namespace switchyard::catalog
