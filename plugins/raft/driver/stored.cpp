#include <switchyard/failure.hpp>

#include <plugins/raft/driver/stored.hpp>
#include <plugins/raft/log/begun_mark.hpp>
#include <plugins/raft/log/error.hpp>
#include <plugins/raft/log/posix_disk.hpp>
#include <plugins/raft/log/segment.hpp>
#include <plugins/raft/snapshot/snapshot_store.hpp>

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

void write_out(Log& log, Disk& disk, const std::string& directory, const LogSettings& settings) {
  auto batch = log.take_batch();
  if (const auto done = batch.write(disk, settings); !done)
    refuse("cannot write to", directory, done.error());
  log.written(batch);
}

} // namespace

Stored open_stored(
    const Host& host,
    const std::string& directory,
    const DirectoryLock& lock,
    const LogSettings& settings) {
  auto opened = open_directory(directory, lock.fence());
  if (!opened) refuse("cannot open the data directory", directory, opened.error());
  auto& disk = **opened;
  std::string where;
  auto snapshot = open_latest_snapshot(disk, where);
  if (!snapshot) refuse("cannot read the snapshot", directory + "/" + where, snapshot.error());
  const auto* const latest = snapshot->get();
  const auto meta = latest != nullptr ? latest->meta() : SnapshotMeta{};

  auto ballots = BallotFile::open(disk);
  if (!ballots) refuse("cannot read", directory + "/ballot", ballots.error());
  LogContent content;
  where.clear();
  auto salted = settings;
  salted.salt = std::random_device{}();
  auto read = Log::open(disk, salted, content, where);
  if (!read && read.error() == LogError::EndLost)
    refuse_lost_end(directory, where, latest != nullptr);
  if (!read) refuse("cannot read the log", directory + "/" + where, read.error());
  auto& log = **read;
  if (!content.torn.empty()) {
    host.log(
        SY_LOG_WARN,
        "cuts the end of the log, which was being written when it stopped or is damaged where=\"" +
            directory + "/" + content.torn + '"');
  }
  if (latest != nullptr && latest->name() == snapshot_name(meta, SnapshotOrigin::Taken) &&
      log.last_index() == 0) {
    host.log(
        SY_LOG_ERROR,
        "the log has gone: what followed entry " + std::to_string(meta.index) +
            ", the last of the snapshot, is lost unless another server has it where=\"" +
            directory + '"');
  }
  const auto others = other_snapshots(disk, latest);
  if (!others) refuse("cannot read", directory, others.error());
  auto durable = raft::recover(ballots->ballot(), meta, std::move(content), log);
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
    if (const auto saved = ballots->save(durable->ballot); !saved)
      refuse("cannot write", directory + "/ballot", saved.error());
  }
  for (const auto& name : *others) {
    if (const auto done = disk.remove(name); !done)
      refuse("cannot remove", directory + "/" + name, done.error());
  }
  if (log.has_batch()) write_out(log, disk, directory, settings);
  return {
      std::move(*opened),
      std::move(*snapshot),
      std::move(*ballots),
      std::move(*read),
      std::move(*durable)};
}

void configure(
    Stored stored,
    const std::string& directory,
    const LogSettings& settings,
    std::uint64_t term,
    const raftwire::Configuration& configuration) {
  if (const auto saved = stored.ballots.save({term, {}}); !saved)
    refuse("cannot write to", directory, saved.error());
  const auto data = raftwire::encode_configuration(configuration);
  const auto index = stored.durable.log.last_index() + 1;
  stored.log->append({index, term, raftwire::EntryType::Configuration, data, {}});
  write_out(*stored.log, *stored.disk, directory, settings);
}

} // namespace switchyard::raft
