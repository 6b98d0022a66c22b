#pragma once

#include <plugins/catalog/store/recent_records.hpp>
#include <plugins/catalog/store/transaction.hpp>

#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/utilities/write_batch_with_index.h>

#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard::catalog {

/// RocksDB, and the damage that reading has met in it: of that it tells the reader alone. Any
/// thread.
class Database {
public:
  explicit Database(std::unique_ptr<rocksdb::DB> opened) : rocks{std::move(opened)} {}

  /// Of the end of a read: false if there is no such record. Throws Failure.
  bool found(const rocksdb::Status& status);

  /// What RocksDB has said of the first damage; empty while none has been met.
  [[nodiscard]] std::string damage() const;

  const std::unique_ptr<rocksdb::DB> rocks;

private:
  mutable std::mutex mutex_;
  std::string damage_;
};

/// The state at one index. Keeps what it sees: hold it for one answer. Any thread.
class Snapshot final : public Reader {
public:
  using Reader::scan;

  Snapshot(std::shared_ptr<Database> database, std::uint64_t index);

  /// The records of `same`, as commands up to `index` have left them.
  Snapshot(const Snapshot& same, std::uint64_t index);

  bool get(std::string_view key, std::string& record) const override;
  void scan(std::string_view prefix, std::string_view from, const Visit& visit) const override;

  /// Of the last command that is in it.
  [[nodiscard]] std::uint64_t index() const noexcept { return index_; }

private:
  std::shared_ptr<Database> database_;
  std::shared_ptr<rocksdb::ManagedSnapshot> snapshot_;
  std::uint64_t index_;
};

/// What is not in the store yet. One thread.
class Changes final : public Transaction {
public:
  using Reader::scan;

  /// Called after every few hundred records that are read or changed; it throws to give them up.
  using GoOn = std::function<void()>;

  /// `recent`, unless null, outlives this; it is kept in step with what this reads.
  Changes(std::shared_ptr<Database> database, RecentRecords* recent, GoOn go_on = {});
  ~Changes() override;

  bool get(std::string_view key, std::string& record) const override;
  void scan(std::string_view prefix, std::string_view from, const Visit& visit) const override;

  void put(std::string_view key, std::string_view record) override;
  void erase(std::string_view key) override;

  /// Marks a point to go back to: every mark is followed by one keep or one undo.
  void mark();
  void keep();
  void undo(); ///< what has changed since the mark is as it was before

private:
  friend class Store;

  /// As if no more than the first `count` keys had been touched.
  void untouch(std::size_t count);

  void count_one() const;

  std::shared_ptr<Database> database_;
  RecentRecords* const recent_;
  const GoOn go_on_;
  mutable std::size_t counted_ = 0;
  rocksdb::WriteBatchWithIndex batch_;
  std::vector<std::string> touched_;
  std::vector<std::size_t> marks_; ///< how many keys had been touched
};

/// Records on disk, in RocksDB without a log of its own: the log of raft is the truth, and up to
/// the durable index it is not needed any more. One column family, so that a flush is all or
/// nothing. Changes and flushes come from one thread; everything else: any thread.
class Store {
public:
  /// Told when what was committed up to `index` survives a crash. On a thread of RocksDB, or on the
  /// one that waits for a flush; quick. Never after the store has gone.
  using Durable = std::function<void(std::uint64_t index)>;

  /// Told the errors that RocksDB logs, also of what it does on its own. Any thread; never throws.
  using Complain = std::function<void(std::string_view line)>;

  /// Opens the database in `directory`, which is made if only it is missing. Throws Failure.
  Store(const std::string& directory, Durable durable, Complain complain);

  /// Everything committed is durable then, unless the disk fails or the directory has gone.
  ~Store();

  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  /// The state now.
  [[nodiscard]] std::shared_ptr<const Snapshot> snapshot() const;

  /// Index of the last command that is in the state. 0: none.
  [[nodiscard]] std::uint64_t applied() const;

  /// Index of the last command that survives a crash. 0: none.
  [[nodiscard]] std::uint64_t durable() const;

  /// As Database::damage().
  [[nodiscard]] std::string damage() const { return database_->damage(); }

  /// Changes that may be committed. One at a time, and not for longer than this lives.
  [[nodiscard]] Changes begin(Changes::GoOn go_on = {}) {
    return {database_, &recent_, std::move(go_on)};
  }

  /// Changes that are never committed: to see what a command would do.
  [[nodiscard]] Changes trial() const { return {database_, nullptr}; }

  /// Makes `changes`, and that the commands up to `index` are in the state, part of it at once;
  /// they are none then. Returns the keys that were put or erased, some of them twice. Throws
  /// Failure. Without any change nothing is written: the index is, by the next commit or flush.
  std::vector<std::string> commit(Changes& changes, std::uint64_t index);

  /// Begins to make durable what is committed. Does not wait.
  void flush();

  /// Returns when what is committed is durable. Throws Failure.
  void flush_and_wait();

  /// Ready once the store has gone and nobody reads what it was any more. To drop what it gives
  /// closes the directory, which waits for a compaction.
  using Unread = std::future<std::unique_ptr<Database>>;

  /// Flushes, and leaves the closing to whoever has the result: else both would fall to the last
  /// reader, which may be a loop. Once, after the last commit.
  [[nodiscard]] Unread close();

private:
  class Flushes;

  void write(rocksdb::WriteBatch& batch, std::uint64_t index);
  void flush(bool wait);
  void flush_at_end() noexcept;

  const std::string directory_;
  const std::shared_ptr<Flushes> flushes_;
  Unread unread_;
  std::shared_ptr<Database> database_;
  RecentRecords recent_;
  std::uint64_t written_ = 0; ///< the index that the database has
  bool ended_ = false;
  mutable std::mutex mutex_;
  std::shared_ptr<const Snapshot> latest_;
};

} // namespace switchyard::catalog
