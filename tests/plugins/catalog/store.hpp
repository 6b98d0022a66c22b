#pragma once

#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/store/store.hpp>

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>

namespace switchyard::catalog {

inline constexpr std::string_view kSession = "11111111-2222-3333-4444-555555555555";

/// Of a session that holds no key back.
inline const sessions::Delayed kUndelayed = [](const std::string&, std::chrono::nanoseconds) {};

/// A store in a directory of its own, which goes with it.
class TemporaryStore {
public:
  explicit TemporaryStore(Store::Durable durable = [](std::uint64_t) {})
      : directory_{made()}, durable_{std::move(durable)} {
    open();
  }

  ~TemporaryStore() {
    store_.reset();
    std::error_code error;
    std::filesystem::remove_all(directory_, error);
  }

  TemporaryStore(const TemporaryStore&) = delete;
  TemporaryStore& operator=(const TemporaryStore&) = delete;

  Store& operator*() { return *store_; }

  Store* operator->() { return store_.get(); }

  /// As after a restart, before which `meanwhile` has had the directory.
  void reopen(const std::function<void(const std::string&)>& meanwhile = {}) {
    store_.reset();
    if (meanwhile) meanwhile(directory_);
    open();
  }

  /// One command at `index`.
  void apply(std::uint64_t index, const std::function<void(Transaction&)>& command) {
    auto transaction = store_->begin();
    command(transaction);
    store_->commit(transaction, index);
  }

private:
  static std::string made() {
    auto pattern = (std::filesystem::temp_directory_path() / "catalog-XXXXXX").string();
    return ::mkdtemp(pattern.data()) == nullptr ? "" : pattern;
  }

  void open() {
    store_ = std::make_unique<Store>(directory_, durable_, [](std::string_view) {});
  }

  std::string directory_;
  Store::Durable durable_;
  std::unique_ptr<Store> store_;
};

} // namespace switchyard::catalog
