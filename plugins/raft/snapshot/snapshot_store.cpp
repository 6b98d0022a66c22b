#include <plugins/raft/snapshot/snapshot_store.hpp>

#include <utility>

namespace switchyard::raft {

using boost::system::result;

result<std::shared_ptr<const SnapshotFile>> open_latest_snapshot(Disk& disk, std::string& where) {
  const auto names = disk.list();
  if (!names) return names.error();
  std::shared_ptr<const SnapshotFile> latest;
  for (const auto& name : *names) {
    if (!is_snapshot_name(name)) continue;
    auto file = SnapshotFile::open(disk, name);
    where = name;
    if (!file) return file.error();
    const auto order = [](const SnapshotFile& one) {
      return std::pair{one.meta().index, one.meta().term};
    };
    if (!*file || !(*file)->accepted()) continue;
    if (!latest || order(*latest) < order(**file)) latest = std::move(*file);
  }
  // What was read may not be durable yet: the log depends on it, and what is removed.
  if (latest) {
    if (const auto done = latest->accept(); !done) return done.error();
  }
  if (const auto done = disk.sync(); !done) return done.error();
  return latest;
}

result<std::vector<std::string>> other_snapshots(Disk& disk, const SnapshotFile* latest) {
  auto names = disk.list();
  if (!names) return names;
  std::erase_if(*names, [&](const std::string& name) {
    return !is_snapshot_name(name) || (latest != nullptr && name == latest->name());
  });
  return names;
}

} // namespace switchyard::raft
