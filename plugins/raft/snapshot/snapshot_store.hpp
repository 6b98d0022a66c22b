#pragma once

#include <plugins/raft/snapshot/snapshot_file.hpp>

namespace switchyard::raft {

/// The latest whole snapshot in `disk`, null if there is none. Not one that was received and not
/// accepted. Fails with LogError::Damaged, and the name in `where`, or with the disk's error.
[[nodiscard]] boost::system::result<std::shared_ptr<const SnapshotFile>>
open_latest_snapshot(Disk& disk, std::string& where);

/// The names of all but `latest`, which may be null. They can go once the log is known to do
/// without them: one that seems unfinished may be the only one, with a damaged end.
[[nodiscard]] boost::system::result<std::vector<std::string>>
other_snapshots(Disk& disk, const SnapshotFile* latest);

} // namespace switchyard::raft
