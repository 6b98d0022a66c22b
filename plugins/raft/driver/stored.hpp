#pragma once

#include <switchyard/host.hpp>

#include <plugins/raft/driver/directory_lock.hpp>
#include <plugins/raft/log/ballot_file.hpp>
#include <plugins/raft/log/log.hpp>
#include <plugins/raft/snapshot/snapshot_file.hpp>

#include <memory>
#include <string>

namespace switchyard::raft {

/// A data directory that is open: what a node begins with.
struct Stored {
  std::unique_ptr<Disk> disk;
  std::shared_ptr<const SnapshotFile> snapshot; ///< the latest; null: none
  BallotFile ballots;
  std::unique_ptr<Log> log;
  Durable durable; ///< what the three say
};

/// Opens `directory`, and mends what a crash has left there. `lock` is its own, and
/// outlives the result. Waits for the disk several times. Throws Failure.
[[nodiscard]] Stored open_stored(
    const Host& host,
    const std::string& directory,
    const DirectoryLock& lock,
    const LogSettings& settings);

/// Ends the log of `directory` with `configuration`, in `term` and without a vote in that. Throws
/// Failure.
void configure(
    Stored stored,
    const std::string& directory,
    const LogSettings& settings,
    std::uint64_t term,
    const raftwire::Configuration& configuration);

} // namespace switchyard::raft
