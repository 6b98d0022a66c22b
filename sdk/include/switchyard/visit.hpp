#pragma once

#include <switchyard/journal.h>
#include <switchyard/version.h>

#include <utility>

namespace switchyard {

/// For a provider: keeps whoever has registered an entry from leaving while a call into it runs or
/// waits for its answer. Move-only. Any thread.
class Visit {
public:
  Visit() noexcept = default;

  /// False afterwards when the registration is going away. A null one is the provider's own, which
  /// is there for as long as it is.
  Visit(const sy_journal& journal, sy_registration* registration) noexcept {
    if (registration != nullptr && journal.enter(registration) != SY_OK) return;
    journal_ = &journal;
    registration_ = registration;
  }

  Visit(Visit&& other) noexcept
      : journal_{std::exchange(other.journal_, nullptr)},
        registration_{std::exchange(other.registration_, nullptr)} {}

  Visit& operator=(Visit&& other) noexcept {
    std::swap(journal_, other.journal_);
    std::swap(registration_, other.registration_);
    return *this;
  }

  ~Visit() {
    if (registration_ != nullptr) journal_->leave(registration_);
  }

  explicit operator bool() const noexcept { return journal_ != nullptr; }

  /// Whose it is; null: the provider's own.
  [[nodiscard]] const sy_registration* registration() const noexcept { return registration_; }

  /// As sy_journal.answered.
  void answered(bool failed) const noexcept {
    if (registration_ != nullptr && SY_HAS(journal_, sy_journal, answered))
      journal_->answered(registration_, failed ? 1 : 0);
  }

private:
  const sy_journal* journal_ = nullptr;
  sy_registration* registration_ = nullptr;
};

} // namespace switchyard
