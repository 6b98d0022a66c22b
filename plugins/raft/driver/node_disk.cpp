// The data directory, and writing to it.
#include <plugins/raft/driver/node.hpp>
#include <plugins/raft/log/begun_mark.hpp>
#include <plugins/raft/log/error.hpp>
#include <plugins/raft/log/posix_disk.hpp>
#include <plugins/raft/log/segment.hpp>
#include <plugins/raft/snapshot/snapshot_store.hpp>

#include <algorithm>
#include <filesystem>
#include <random>

namespace switchyard::raft {
namespace {

[[noreturn]] void
refuse(const std::string& what, const std::string& where, boost::system::error_code error) {
  const bool damaged = error == LogError::Damaged; // a snapshot is checked as the log is
  throw Failure{
      SY_INVALID, what + " " + where + ": " + (damaged ? "it is damaged" : error.message())};
}

/// Without a snapshot, a log is of use only from its first segment on.
[[noreturn]] void
refuse_lost_end(const std::string& directory, const std::string& mark, bool has_snapshot) {
  std::error_code none;
  const auto first = std::filesystem::file_size(directory + '/' + segment_name(1), none);
  const bool some_is_left = has_snapshot || (mark != begun_mark_name(1) && !none && first != 0);
  throw Failure{
      SY_INVALID,
      "the log's last segment has been removed or emptied: put it back, or `cluster remove` this "
      "server, empty it and add it again; one that is alone " +
          (some_is_left ? "goes on with what is left once you remove " + directory + '/' + mark
                        : "has nothing left in " + directory + ": empty it and restore a backup")};
}

} // namespace

void Node::open_directory() {
  if (!lock_) lock_.emplace(settings_.data_dir);
  auto disk = raft::open_directory(settings_.data_dir);
  if (!disk) refuse("cannot open the data directory", settings_.data_dir, disk.error());
  disk_ = std::move(*disk);
}

/// Open files are written to as ever when their names have gone. Throws Failure.
void Node::check_directory() {
  std::unique_lock lock{mutex_};
  if (!lock_) return;
  const auto held = lock_->identity();
  const auto segments = log_ ? log_->segments() : std::vector<std::shared_ptr<Segment>>{};
  lock.unlock();
  if (const auto why = DirectoryLock::is_not_of(settings_.data_dir, held)) {
    throw Failure{
        SY_INTERNAL,
        "the data directory " + settings_.data_dir + " is not as it was at the start (" + *why +
            "), and the next one would not find this log: put it back, or save a backup now"};
  }
  for (const auto& segment : segments) {
    if (!segment->file->displaced()) continue;
    const std::lock_guard again{mutex_};
    if (!log_ || std::ranges::count(log_->segments(), segment) == 0)
      continue; // compacted meanwhile
    throw Failure{
        SY_INTERNAL,
        settings_.data_dir + '/' + segment_name(segment->number) +
            " has been removed or replaced, and the next start would not find this log: move it "
            "back (a copy is not written to), or save a backup now"};
  }
}

/// One entry and a term, the same on every founding server.
void Node::found(const raftwire::Configuration& founders) {
  const auto data = raftwire::encode_configuration(founders);
  log_->append({1, 1, raftwire::EntryType::Configuration, data, {}});
  auto saved = ballots_->save({1, {}});
  const auto batch = log_->take_batch();
  if (saved) saved = LogBatch{batch}.write(*disk_, settings_.log);
  if (!saved) refuse("cannot write to", settings_.data_dir, saved.error());
  log_->written(batch);
}

void Node::open_core(std::uint64_t commit_index) {
  const auto& directory = settings_.data_dir;
  std::string where;
  auto snapshot = open_latest_snapshot(*disk_, where);
  if (!snapshot) refuse("cannot read the snapshot", directory + "/" + where, snapshot.error());
  known_snapshot_ = snapshot_ = std::move(*snapshot);
  const auto meta = snapshot_ ? snapshot_->meta() : SnapshotMeta{};

  auto ballots = BallotFile::open(*disk_);
  if (!ballots) refuse("cannot read", directory + "/ballot", ballots.error());
  ballots_.emplace(std::move(*ballots));
  LogContent content;
  where.clear();
  std::random_device seed;
  auto salted = settings_.log;
  salted.salt = seed();
  auto log = Log::open(*disk_, salted, content, where);
  if (!log && log.error() == LogError::EndLost)
    refuse_lost_end(directory, where, snapshot_ != nullptr);
  if (!log) refuse("cannot read the log", directory + "/" + where, log.error());
  log_ = std::move(*log);
  if (!content.torn.empty()) {
    host_.log(
        SY_LOG_WARN,
        "cuts the end of the log, which was being written when it stopped or is damaged where=\"" +
            directory + "/" + content.torn + '"');
  }
  if (snapshot_ && snapshot_->name() == snapshot_name(meta, SnapshotOrigin::Taken) &&
      log_->last_index() == 0) {
    host_.log(
        SY_LOG_ERROR,
        "the log has gone: what followed entry " + std::to_string(meta.index) +
            ", the last of the snapshot, is lost unless another server has it where=\"" +
            directory + '"');
  }
  const auto others = other_snapshots(*disk_, snapshot_.get());
  if (!others) refuse("cannot read", directory, others.error());
  auto durable = raft::recover(ballots_->ballot(), meta, std::move(content), *log_);
  if (!durable) {
    auto unused = directory;
    for (const auto& name : *others)
      unused += ", where " + name + " is unfinished, damaged at its end or outdated";
    refuse("cannot use the log in", unused, durable.error());
  }
  // Received from a leader of a term that was not written yet. A term without a vote is always safe
  // to enter: who votes in one has written that first.
  if (durable->ballot.term < meta.term) {
    durable->ballot = {meta.term, {}};
    if (const auto saved = ballots_->save(durable->ballot); !saved)
      refuse("cannot write", directory + "/ballot", saved.error());
  }
  for (const auto& name : *others) {
    if (const auto done = disk_->remove(name); !done)
      refuse("cannot remove", directory + "/" + name, done.error());
  }
  if (log_->has_batch()) {
    const auto batch = log_->take_batch();
    if (const auto done = LogBatch{batch}.write(*disk_, settings_.log); !done) {
      refuse("cannot write to", directory, done.error());
    }
    log_->written(batch);
  }
  auto random = [engine = std::mt19937_64{std::uint64_t{seed()} << 32 | seed()}]() mutable {
    return engine();
  };
  durable->commit_index = std::min(commit_index, log_->last_index());
  core_ = std::make_unique<Core>(settings_.core, std::move(*durable), *log_, random, now());
  apply_to_ = core_->commit_index();
  applied_ = meta.index;
}

bool Node::disk_stands_still() const {
  return writing_ && std::chrono::steady_clock::now() - writing_since_ > settings_.write_limit;
}

bool Node::write_due() const {
  return !writing_ && !core_->halted() && (begun_ != wanted_ || log_->has_batch());
}

/// All that has come while the last batch was written is the next one.
void Node::write_batch(std::unique_lock<std::mutex>& lock) {
  begun_ = wanted_;
  const auto upto = begun_;
  const auto ballot = std::exchange(ballot_to_write_, {});
  const auto install = std::exchange(installing_, 0);
  const auto received = install != 0 ? receipts_.at(install)->file : nullptr;
  const auto outdated = std::exchange(outdated_snapshot_, {});
  auto batch = log_->take_batch();
  writing_ = true;
  writing_since_ = std::chrono::steady_clock::now();
  const bool both = machine_due();
  lock.unlock();
  if (both) work_.notify_one();

  boost::system::result<void> done;
  if (ballot) done = ballots_->save(*ballot);
  if (done && received) done = received->accept();
  if (done) done = batch.write(*disk_, settings_.log);

  Effects effects;
  lock.lock();
  writing_ = false;
  if (done) {
    metrics_.writes.add();
    log_->written(batch);
    if (install != 0) install_written_ = true;
    if (!outdated.empty()) {
      files_.post([this, outdated] { static_cast<void>(disk_->remove(outdated)); });
    }
    core_->persisted(upto, now());
  } else {
    disk_error_ = "the disk has failed, and this server takes no part any more until it is "
                  "started again: " +
                  done.error().message();
    core_->persist_failed(now());
    host_.log(SY_LOG_ERROR, disk_error_);
  }
  act(effects);
  effects.wakes = 0; // this thread goes on
  if (refusing_) progress_.notify_all();
  lock.unlock();
  after_turn(effects);
  lock.lock();
}

} // namespace switchyard::raft
