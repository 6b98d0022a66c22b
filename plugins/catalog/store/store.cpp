#include <switchyard/failure.hpp>

#include <plugins/catalog/store/key.hpp>
#include <plugins/catalog/store/store.hpp>

#include <rocksdb/cache.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>

#include <array>
#include <atomic>
#include <cstdarg>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <utility>

namespace switchyard::catalog {
namespace {

// Under it the index of the last command that is in the state.
const Key kApplied{Table::Meta, "applied"};

constexpr std::size_t kWriteBufferBytes = 16U << 20;
constexpr std::size_t kBlockCacheBytes = 8U << 20;
constexpr std::size_t kRowCacheBytes = 2U << 20; // for what is read again and again
constexpr int kOpenFilesMax = 256;

rocksdb::Slice slice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}

std::string_view view(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

void throw_unless_ok(const rocksdb::Status& status, std::string_view what) {
  if (status.ok()) return;
  // Before RocksDB's words, which may be long. It stays at an error of a flush.
  const auto* cure = status.IsNoSpace() ? " (make room, then swap the catalog or restart): " : ": ";
  throw Failure{SY_CLOSED, std::string{what} + cure + status.ToString()};
}

/// Behind all keys that begin with `prefix`; empty: nothing is.
std::string end_of(std::string_view prefix) {
  std::string key{prefix};
  while (key.ends_with('\xff'))
    key.pop_back();
  if (!key.empty()) ++key.back();
  return key;
}

/// Reads keys with a prefix, and does not look behind them for the next that has not been erased.
struct Bounds {
  explicit Bounds(std::string_view prefix) : end{end_of(prefix)}, upper{end} {
    if (!end.empty()) options.iterate_upper_bound = &upper;
    // No ranges are deleted here. While it looks for some, RocksDB 7.8 takes a file whose begin it
    // cannot read for the end of the level, and says that all is well (its pull request 11782).
    options.ignore_range_deletions = true;
  }

  Bounds(const Bounds&) = delete;
  Bounds& operator=(const Bounds&) = delete;

  std::string end;
  rocksdb::Slice upper;
  rocksdb::ReadOptions options;
};

rocksdb::Status visit_all(
    rocksdb::Iterator& at,
    std::string_view prefix,
    std::string_view from,
    const Reader::Visit& visit) {
  for (at.Seek(slice(std::max(prefix, from))); at.Valid(); at.Next()) {
    const auto key = view(at.key());
    if (!key.starts_with(prefix) || !visit(key, view(at.value()))) break;
  }
  return at.status();
}

/// In the place of RocksDB's file LOG, at which Debian's 7.8 ends the process by an assertion once
/// a line could not be written.
class Complaints final : public rocksdb::Logger {
public:
  explicit Complaints(Store::Complain complain)
      : Logger{rocksdb::ERROR_LEVEL}, complain_{std::move(complain)} {}

  void Logv(const char*, std::va_list) override {} // headers: its version and options

  [[gnu::format(printf, 3, 0)]] void
  Logv(rocksdb::InfoLogLevel level, const char* format, std::va_list arguments) override {
    if (level < rocksdb::ERROR_LEVEL || level > rocksdb::FATAL_LEVEL) return;
    std::array<char, 512> line{};
    std::vsnprintf(line.data(), line.size(), format, arguments);
    complain_(line.data());
  }

private:
  const Store::Complain complain_;
};

rocksdb::Options
options_of(std::shared_ptr<rocksdb::EventListener> listener, Store::Complain complain) {
  rocksdb::Options options;
  options.write_buffer_size = kWriteBufferBytes;
  options.arena_block_size = 256U << 10; // what an idle one takes
  options.max_open_files = kOpenFilesMax;
  options.max_background_jobs = 2;
  options.avoid_flush_during_shutdown = true; // flush_at_end() has, if it can be done
  options.max_file_opening_threads = 1;       // of 16, one that cannot be started ends the process
  options.info_log = std::make_shared<Complaints>(std::move(complain));
  options.listeners.push_back(std::move(listener));
  options.row_cache = rocksdb::NewLRUCache(kRowCacheBytes);
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(kBlockCacheBytes);
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

/// RocksDB would begin anew, and drop them, when its file CURRENT is missing or refused to it.
bool has_no_records(const std::string& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator at{directory, error}, end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() == ".sst") return false;
  }
  return !error || error == std::errc::no_such_file_or_directory;
}

} // namespace

bool Database::found(const rocksdb::Status& status) {
  if (status.IsNotFound()) return false;
  if (status.IsCorruption()) {
    const std::lock_guard lock{mutex_};
    if (damage_.empty()) damage_ = status.ToString();
  }
  throw_unless_ok(status, "the state cannot be read");
  return true;
}

std::string Database::damage() const {
  const std::lock_guard lock{mutex_};
  return damage_;
}

Snapshot::Snapshot(std::shared_ptr<Database> database, std::uint64_t index)
    : database_{std::move(database)},
      snapshot_{std::make_shared<rocksdb::ManagedSnapshot>(database_->rocks.get())},
      index_{index} {}

Snapshot::Snapshot(const Snapshot& same, std::uint64_t index)
    : database_{same.database_}, snapshot_{same.snapshot_}, index_{index} {}

bool Snapshot::get(std::string_view key, std::string& record) const {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_->snapshot();
  return database_->found(database_->rocks->Get(options, slice(key), &record));
}

void Snapshot::scan(std::string_view prefix, std::string_view from, const Visit& visit) const {
  Bounds bounds{prefix};
  bounds.options.snapshot = snapshot_->snapshot();
  const std::unique_ptr<rocksdb::Iterator> at{database_->rocks->NewIterator(bounds.options)};
  database_->found(visit_all(*at, prefix, from, visit));
}

Changes::Changes(std::shared_ptr<Database> database, RecentRecords* recent, GoOn go_on)
    : database_{std::move(database)},
      recent_{recent},
      go_on_{std::move(go_on)},
      batch_{rocksdb::BytewiseComparator(), 0, true} {}

Changes::~Changes() {
  untouch(0);
}

void Changes::count_one() const {
  constexpr std::size_t kBetweenCalls = 256;
  if (++counted_ % kBetweenCalls == 0 && go_on_) go_on_();
}

bool Changes::get(std::string_view key, std::string& record) const {
  count_one();
  if (const auto* known = recent_ != nullptr ? recent_->find(key) : nullptr) {
    record = *known;
    return true;
  }
  // RocksDB does not say const of what only reads.
  auto& batch = const_cast<rocksdb::WriteBatchWithIndex&>(batch_);
  if (!database_->found(batch.GetFromBatchAndDB(database_->rocks.get(), {}, slice(key), &record)))
    return false;
  if (recent_ != nullptr) recent_->add(key, record);
  return true;
}

void Changes::scan(std::string_view prefix, std::string_view from, const Visit& visit) const {
  auto& batch = const_cast<rocksdb::WriteBatchWithIndex&>(batch_);
  const Bounds bounds{prefix};
  // The batch needs the bounds, too: or it steps over all that it has erased behind the prefix.
  const std::unique_ptr<rocksdb::Iterator> at{batch.NewIteratorWithBase(
      database_->rocks->DefaultColumnFamily(),
      database_->rocks->NewIterator(bounds.options),
      &bounds.options)};
  count_one();
  database_->found(visit_all(*at, prefix, from, [&](std::string_view key, std::string_view record) {
    count_one();
    return visit(key, record);
  }));
}

void Changes::put(std::string_view key, std::string_view record) {
  count_one();
  throw_unless_ok(batch_.Put(slice(key), slice(record)), "a change cannot be noted");
  touched_.emplace_back(key);
  if (recent_ != nullptr) recent_->replace(key, record);
}

void Changes::erase(std::string_view key) {
  count_one();
  throw_unless_ok(batch_.Delete(slice(key)), "a change cannot be noted");
  touched_.emplace_back(key);
  if (recent_ != nullptr) recent_->forget(key);
}

void Changes::mark() {
  batch_.SetSavePoint();
  marks_.push_back(touched_.size());
}

void Changes::keep() {
  throw_unless_ok(batch_.PopSavePoint(), "a change cannot be kept");
  marks_.pop_back();
}

void Changes::undo() {
  // To go back RocksDB sorts the whole batch anew.
  const auto same = touched_.size() == marks_.back();
  throw_unless_ok(
      same ? batch_.PopSavePoint() : batch_.RollbackToSavePoint(), "a change cannot be undone");
  untouch(marks_.back());
  marks_.pop_back();
}

void Changes::untouch(std::size_t count) {
  for (; touched_.size() > count; touched_.pop_back())
    if (recent_ != nullptr) recent_->forget(touched_.back());
}

/// Which index is durable once RocksDB has flushed up to a sequence number of its own.
class Store::Flushes final : public rocksdb::EventListener {
public:
  explicit Flushes(Durable durable) : durable_{std::move(durable)} {}

  /// What is there at the start has survived. Before anything is written.
  void found(std::uint64_t index) noexcept { reached_ = index; }

  /// Everything up to `index` has been written before sequence number `sequence`.
  void committed(std::uint64_t sequence, std::uint64_t index) {
    const std::lock_guard lock{mutex_};
    waiting_.emplace_back(sequence, index);
    if (waiting_.size() > kWaitingMax) thin();
  }

  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo& flushed) override {
    std::uint64_t index = 0;
    {
      const std::lock_guard lock{mutex_};
      while (!waiting_.empty() && waiting_.front().first <= flushed.largest_seqno) {
        index = waiting_.front().second;
        waiting_.pop_front();
      }
    }
    reached(index);
  }

  void reached(std::uint64_t index) {
    const std::lock_guard lock{telling_};
    if (index <= reached_) return;
    reached_ = index;
    if (durable_) durable_(index);
  }

  [[nodiscard]] std::uint64_t reached() const noexcept { return reached_; }

  /// Nobody is told any more once this has returned: RocksDB goes on for the last reader.
  void fall_silent() {
    const std::lock_guard lock{telling_};
    durable_ = nullptr;
  }

private:
  static constexpr std::size_t kWaitingMax = 4096;

  /// Every second one is enough: the durable index is a bit lower than it could be.
  void thin() {
    std::deque<std::pair<std::uint64_t, std::uint64_t>> kept;
    for (std::size_t at = 1; at < waiting_.size(); at += 2)
      kept.push_back(waiting_[at]);
    if (waiting_.size() % 2 != 0) kept.push_back(waiting_.back());
    waiting_ = std::move(kept);
  }

  std::mutex telling_;
  Durable durable_;
  std::atomic<std::uint64_t> reached_ = 0;
  std::mutex mutex_;
  std::deque<std::pair<std::uint64_t, std::uint64_t>> waiting_; ///< sequence number, index
};

Store::Store(const std::string& directory, Durable durable, Complain complain)
    : directory_{directory}, flushes_{std::make_shared<Flushes>(std::move(durable))} {
  std::error_code later; // RocksDB would make it too, but complains first
  std::filesystem::create_directory(directory, later);
  rocksdb::DB* opened = nullptr;
  auto options = options_of(flushes_, std::move(complain));
  options.create_if_missing = has_no_records(directory);
  throw_unless_ok(
      rocksdb::DB::Open(options, directory, &opened),
      "the state in " + directory + " cannot be opened");
  std::promise<std::unique_ptr<Database>> unread;
  unread_ = unread.get_future();
  database_.reset(
      new Database{std::unique_ptr<rocksdb::DB>{opened}},
      [unread = std::move(unread)](Database* database) mutable {
        unread.set_value(std::unique_ptr<Database>{database});
      });
  std::string record;
  const bool any = database_->found(database_->rocks->Get({}, slice(kApplied), &record));
  written_ = any ? decode_index(record) : 0;
  latest_ = std::make_shared<Snapshot>(database_, written_);
  flushes_->found(written_);
}

Store::~Store() {
  flush_at_end();
}

Store::Unread Store::close() {
  flush_at_end();
  return std::move(unread_);
}

void Store::flush_at_end() noexcept {
  if (std::exchange(ended_, true)) return;
  try {
    // A damaged one is moved away before a swap; after a flush that fails RocksDB sleeps for 1 s.
    if (std::filesystem::exists(directory_)) flush_and_wait();
  } catch (const std::exception&) { // raft's log has it still
  }
  flushes_->fall_silent();
}

std::shared_ptr<const Snapshot> Store::snapshot() const {
  const std::lock_guard lock{mutex_};
  return latest_;
}

std::uint64_t Store::applied() const {
  return snapshot()->index();
}

std::uint64_t Store::durable() const {
  return flushes_->reached();
}

std::vector<std::string> Store::commit(Changes& changes, std::uint64_t index) {
  std::shared_ptr<const Snapshot> latest;
  if (changes.touched_.empty()) {
    latest = std::make_shared<Snapshot>(*snapshot(), index);
  } else {
    write(*changes.batch_.GetWriteBatch(), index);
    changes.batch_.Clear();
    latest = std::make_shared<Snapshot>(database_, index);
  }
  {
    const std::lock_guard lock{mutex_};
    latest_.swap(latest);
  }
  return std::exchange(changes.touched_, {});
}

void Store::write(rocksdb::WriteBatch& batch, std::uint64_t index) {
  throw_unless_ok(batch.Put(slice(kApplied), encode_index(index)), "a change cannot be noted");
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  throw_unless_ok(database_->rocks->Write(options, &batch), "the state cannot be written");
  written_ = index;
  flushes_->committed(database_->rocks->GetLatestSequenceNumber(), index);
}

void Store::flush() {
  flush(false);
}

void Store::flush_and_wait() {
  flush(true);
}

void Store::flush(bool wait) {
  if (const auto index = applied(); index != written_) {
    rocksdb::WriteBatch nothing;
    write(nothing, index);
  }
  rocksdb::FlushOptions options;
  options.wait = wait;
  options.allow_write_stall = true;
  throw_unless_ok(database_->rocks->Flush(options), "the state cannot be made durable");
  if (wait) flushes_->reached(written_); // RocksDB says so later, and not at all while it closes
}

} // namespace switchyard::catalog
