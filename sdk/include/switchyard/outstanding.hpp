#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>

namespace switchyard {

/// Counts what others still have to answer: their answers come to code that has to be there then.
/// Any thread.
class Outstanding {
public:
  /// One of them, until it and all its copies have gone.
  class Token {
  public:
    Token() = default;

    Token(const Token& other) : Token{other.of_} {}

    Token(Token&& other) noexcept : of_{std::exchange(other.of_, nullptr)} {}

    Token& operator=(Token other) noexcept {
      std::swap(of_, other.of_);
      return *this;
    }

    ~Token() {
      if (of_ == nullptr) return;
      const std::lock_guard lock{of_->mutex_};
      if (--of_->count_ == 0) of_->changed_.notify_all();
    }

  private:
    friend Outstanding;

    explicit Token(Outstanding* of) : of_{of} {
      if (of_ == nullptr) return;
      const std::lock_guard lock{of_->mutex_};
      ++of_->count_;
    }

    Outstanding* of_ = nullptr;
  };

  [[nodiscard]] Token begin() { return Token{this}; }

  /// Returns when there is none; false when that takes longer than `limit`.
  [[nodiscard]] bool wait(std::chrono::nanoseconds limit) {
    std::unique_lock lock{mutex_};
    return changed_.wait_for(lock, limit, [this] { return count_ == 0; });
  }

  /// The same for control, where the host has the limit: beyond it the plugin's code is retained.
  void wait() {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [this] { return count_ == 0; });
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t count_ = 0;
};

/// An Outstanding that can be moved, and is waited for when it is destroyed, which is on control.
class Awaited {
public:
  Awaited() = default;
  Awaited(Awaited&&) noexcept = default;

  ~Awaited() {
    if (calls_) calls_->wait();
  }

  [[nodiscard]] Outstanding::Token begin() const { return calls_->begin(); }

private:
  std::unique_ptr<Outstanding> calls_ = std::make_unique<Outstanding>();
};

} // namespace switchyard
