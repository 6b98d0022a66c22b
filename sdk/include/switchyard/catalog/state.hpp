#pragma once

#include <switchyard/catalog/state.h>
#include <switchyard/interfaces.hpp>
#include <switchyard/raft/outcome.hpp>
#include <switchyard/version.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>

namespace switchyard {

/// The state at one index, inside CatalogState::read.
class CatalogReader {
public:
  explicit CatalogReader(const sy_catalog_reader& reader) noexcept : reader_{&reader} {}

  /// Of the last command that is in it.
  [[nodiscard]] std::uint64_t index() const noexcept { return reader_->index; }

  /// Changes whenever a snapshot takes the place of the state; 0 for a catalog before minor 2.
  [[nodiscard]] std::uint64_t restores() const noexcept {
    return SY_HAS(reader_, sy_catalog_reader, restores) ? reader_->restores : 0;
  }

  /// Calls `visit(key, record, modify_index)`, all borrowed, for the record under `key`. False:
  /// there is none. Throws Failure, also for what `visit` throws.
  template <class Visit>
  bool get(std::string_view table, std::string_view key, Visit visit) const {
    return seen(visit, [&](sy_catalog_visit each, void* context) {
      return reader_->get(reader_, to_c(table), {key.data(), key.size()}, each, context);
    });
  }

  /// The same for every record whose key begins with `prefix`, in the order of their bytes; a
  /// `visit` that returns a bool ends it with false. False: this catalog has no such table.
  template <class Visit>
  bool scan(std::string_view table, std::string_view prefix, Visit visit) const {
    return seen(visit, [&](sy_catalog_visit each, void* context) {
      return reader_->scan(reader_, to_c(table), {prefix.data(), prefix.size()}, each, context);
    });
  }

private:
  /// What `visit` throws ends the scan.
  template <class Visit, class Scan>
  static bool seen(Visit& visit, Scan scan) {
    struct Seen {
      Visit& visit;
      sy_error error;
      sy_status status;
    } seen{visit, make_error(), SY_OK};

    const sy_catalog_visit each =
        [](void* context, sy_bytes key, sy_bytes record, std::uint64_t index) noexcept {
          auto& self = *static_cast<Seen*>(context);
          const std::string_view name{static_cast<const char*>(key.data), key.size};
          const auto show = [&] { return self.visit(name, view(record), index); };
          bool more = true;
          self.status = at_boundary(&self.error, [&] {
            if constexpr (std::is_same_v<decltype(show()), bool>) {
              more = show();
            } else {
              show();
            }
          });
          return more && self.status == SY_OK ? 0U : 1U;
        };
    const sy_status status = scan(each, &seen);
    throw_unless_ok(seen.status, seen.error);
    if (status != SY_OK && status != SY_NOT_FOUND) {
      throw Failure{status, "the catalog cannot be read"};
    }
    return status == SY_OK;
  }

  const sy_catalog_reader* reader_;
};

/// The replicated state. Made and destroyed on control; the manifest requires
/// switchyard.catalog.state/1. Calls: any thread.
/// Its destructor returns when every `done` has been told: declare it after the members that
/// they use.
class CatalogState {
public:
  explicit CatalogState(const Host& host) : host_{host}, handle_{host, SY_CATALOG_STATE} {}

  /// Shows the state now to `look(const CatalogReader&)`, inside the call. SY_AGAIN or SY_REVOKED:
  /// there is none now, or a swap has ended `look` half way. Throws Failure for what `look` throws
  /// otherwise. Not on a loop, where endpoints are called: it reads the disk.
  template <class Look>
  sy_status read(Look look) const {
    struct Looking {
      Look& look;
      sy_error error;
      sy_status status;
    } looking{look, make_error(), SY_OK};

    const auto catalog = handle_.lease();
    if (!catalog) return SY_REVOKED;
    const sy_catalog_read show = [](void* context, const sy_catalog_reader* reader) noexcept {
      auto& self = *static_cast<Looking*>(context);
      self.status = at_boundary(&self.error, [&] { self.look(CatalogReader{*reader}); });
    };
    const auto status = catalog->read(catalog.provider(), show, &looking);
    if (status == SY_OK) throw_unless_ok(looking.status, looking.error);
    return status;
  }

  /// As RaftConsensus::propose; `type` is the first byte of the command, `command` what follows it.
  sy_status propose(
      std::uint8_t type,
      std::span<const std::byte> command,
      std::chrono::nanoseconds timeout,
      RaftOutcome::Done done) const {
    const auto catalog = handle_.lease();
    if (!catalog) return SY_REVOKED;
    const auto call = [&](sy_raft_done ended, void* context) {
      const auto limit = static_cast<std::uint64_t>(timeout.count());
      return catalog->propose(catalog.provider(), type, to_c(command), limit, ended, context);
    };
    return begin_raft_call(host_, std::move(done), call, outstanding_.begin());
  }

private:
  Host host_;
  InterfaceHandle<sy_catalog_state> handle_;
  Awaited outstanding_;
};

/// Tells `observer.changed(std::uint64_t index, bool leads)` of changes as sy_catalog_observer
/// says, until it is destroyed; what that throws is logged. Made and destroyed on control.
template <class T>
class CatalogObserver {
public:
  /// `key` is any text that nobody else takes, such as the plugin's name; `tables` are names, with
  /// a space between two. Both texts and `observer` outlive this. Throws Failure.
  CatalogObserver(const Host& host, std::string_view key, std::string_view tables, T& observer)
      : host_{host}, observer_{observer}, journal_{&host.require<sy_journal>()} {
    sy_catalog_observer entry{};
    entry.struct_size = sizeof entry;
    entry.context = this;
    entry.tables = to_c(tables);
    entry.changed = [](void* context, std::uint64_t index, std::uint32_t leads) noexcept {
      auto& self = *static_cast<CatalogObserver*>(context);
      logged_at_boundary(self.host_, [&] { self.observer_.changed(index, leads != 0); });
    };
    auto error = make_error();
    throw_unless_ok(
        journal_->add(
            host.get(), SY_CATALOG_STATE, to_c(key), &entry, sizeof entry, &registration_, &error),
        error);
  }

  CatalogObserver(const CatalogObserver&) = delete;
  CatalogObserver& operator=(const CatalogObserver&) = delete;

  /// Nothing is told any more once this has returned.
  ~CatalogObserver() { journal_->remove(registration_); }

private:
  const Host host_;
  T& observer_;
  const sy_journal* journal_;
  sy_registration* registration_ = nullptr;
};

} // namespace switchyard
