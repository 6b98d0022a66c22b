#pragma once

#include <switchyard/failure.hpp>

#include <plugins/catalog/store/store.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

namespace switchyard::catalog {

/// A snapshot for a read that may be long. That is given up, by Failure with SY_AGAIN, soon after
/// the state is to be closed: nobody serves until its last reader has left. One thread.
class WhileOpen final : public Reader {
public:
  using Reader::scan;

  WhileOpen(std::shared_ptr<const Snapshot> state, std::function<bool()> is_open)
      : state_{std::move(state)}, is_open_{std::move(is_open)} {}

  bool get(std::string_view key, std::string& record) const override {
    count(0);
    const bool found = state_->get(key, record);
    if (found) work_ += record.size();
    return found;
  }

  void scan(std::string_view prefix, std::string_view from, const Visit& visit) const override {
    count(0);
    state_->scan(prefix, from, [&](std::string_view key, std::string_view record) {
      count(record.size());
      return visit(key, record);
    });
  }

  [[nodiscard]] std::uint64_t index() const noexcept { return state_->index(); }

  /// All has been read: the state need not wait for what is made of it. No read may follow.
  void let_go() noexcept { state_.reset(); }

  /// Then what has been read is not whole, and every further read fails.
  [[nodiscard]] bool given_up() const noexcept { return given_up_; }

private:
  // It looks after 256 records, or after a MiB.
  static constexpr std::size_t kBetweenLooks = 1 << 20;
  static constexpr std::size_t kOfARecord = kBetweenLooks / 256;

  void count(std::size_t bytes) const {
    work_ += kOfARecord + bytes;
    if (work_ >= kBetweenLooks) {
      work_ = 0;
      if (!is_open_()) given_up_ = true;
    }
    if (given_up_) throw Failure{SY_AGAIN, "the catalog is handed over"};
  }

  std::shared_ptr<const Snapshot> state_;
  const std::function<bool()> is_open_;
  mutable std::size_t work_ = 0; ///< since the last look
  mutable bool given_up_ = false;
};

} // namespace switchyard::catalog
