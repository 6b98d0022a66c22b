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
    count_one();
    return state_->get(key, record);
  }

  void scan(std::string_view prefix, std::string_view from, const Visit& visit) const override {
    count_one();
    state_->scan(prefix, from, [&](std::string_view key, std::string_view record) {
      count_one();
      return visit(key, record);
    });
  }

  [[nodiscard]] std::uint64_t index() const noexcept { return state_->index(); }

  /// Then what has been read is not whole, and every further read fails.
  [[nodiscard]] bool given_up() const noexcept { return given_up_; }

private:
  static constexpr std::size_t kBetweenLooks = 256;

  void count_one() const {
    if (++reads_ % kBetweenLooks == 0 && !is_open_()) given_up_ = true;
    if (given_up_) throw Failure{SY_AGAIN, "the catalog is handed over"};
  }

  const std::shared_ptr<const Snapshot> state_;
  const std::function<bool()> is_open_;
  mutable std::size_t reads_ = 0;
  mutable bool given_up_ = false;
};

} // namespace switchyard::catalog
