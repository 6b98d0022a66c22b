#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

namespace switchyard::catalog {

/// Those who wait for a worker with the same question, as one write wakes all who watch a service:
/// what one of them reads does for the others. It is no cache. Reading begins when all of a herd
/// have come, so nobody is told of a time before its own, and the result goes with the last of
/// them. Any thread.
template <class Result>
class Herds {
public:
  class Herd {
  public:
    explicit Herd(std::string_view question) : question_{question} {}

    /// After close(). What another one has read if that `suffices`, else what `read()` returns.
    /// Nobody waits for who is reading: a swap would wait with both. Throws what `read` throws.
    template <class Read, class Suffices>
    [[nodiscard]] std::shared_ptr<const Result> result(Read read, Suffices suffices) {
      std::unique_lock lock{mutex_};
      auto result = result_;
      lock.unlock();
      if (result && suffices(*result)) return result;
      result = std::make_shared<const Result>(read());
      lock.lock();
      result_ = result;
      return result;
    }

  private:
    friend Herds;

    const std::string question_;
    std::mutex mutex_;
    std::shared_ptr<const Result> result_;
  };

  /// Before waiting for a worker; close() follows, whatever becomes of the read.
  [[nodiscard]] std::shared_ptr<Herd> join(std::string_view question) {
    const std::lock_guard lock{mutex_};
    if (const auto found = open_.find(question); found != open_.end()) return found->second;
    auto herd = std::make_shared<Herd>(question);
    open_.emplace(herd->question_, herd);
    return herd;
  }

  /// The turn of one of `herd` has come: whoever joins from now on is of another.
  void close(const Herd& herd) {
    const std::lock_guard lock{mutex_};
    const auto found = open_.find(herd.question_);
    if (found != open_.end() && found->second.get() == &herd) open_.erase(found);
  }

private:
  std::mutex mutex_;
  std::unordered_map<std::string_view, std::shared_ptr<Herd>> open_; ///< by their questions
};

} // namespace switchyard::catalog
