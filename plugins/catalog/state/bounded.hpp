#pragma once

#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/store/transaction.hpp>

#include <cstddef>
#include <string>
#include <string_view>

namespace switchyard::catalog {

/// A transaction that writes only so much. Each check has a copy of the tags of its service, so
/// that half a MiB of a registration can become gigabytes: on every server, and at every start.
class Bounded final : public Transaction {
public:
  using Reader::scan;

  static constexpr std::size_t kWrittenMax = 256U << 20; ///< bytes

  /// `inner` outlives this.
  explicit Bounded(Transaction& inner) noexcept : inner_{inner} {}

  bool get(std::string_view key, std::string& record) const override {
    return inner_.get(key, record);
  }

  void scan(std::string_view prefix, std::string_view from, const Visit& visit) const override {
    inner_.scan(prefix, from, visit);
  }

  /// As erase(), throws Refusal once it has been too much.
  void put(std::string_view key, std::string_view record) override {
    count(key.size() + record.size());
    inner_.put(key, record);
  }

  void erase(std::string_view key) override {
    count(key.size());
    inner_.erase(key);
  }

private:
  void count(std::size_t bytes) {
    written_ += bytes;
    if (written_ > kWrittenMax) throw Refusal{"it would write more than 256 MiB: send it in parts"};
  }

  Transaction& inner_;
  std::size_t written_ = 0;
};

} // namespace switchyard::catalog
