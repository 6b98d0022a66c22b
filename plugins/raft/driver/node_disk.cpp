// The data directory, and writing to it.
#include <plugins/raft/driver/node.hpp>
#include <plugins/raft/log/segment.hpp>
#include <plugins/raft/snapshot/snapshot_store.hpp>

#include <algorithm>

namespace switchyard::raft {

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
    for (auto& chunk : log_->written(batch))
      close_later(std::move(chunk));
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
