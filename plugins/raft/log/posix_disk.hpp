#pragma once

#include <plugins/raft/log/disk.hpp>

#include <functional>

namespace switchyard::raft {

/// Whether the directory is somebody else's by now. Any thread.
using Fence = std::function<bool()>;

/// Opens the directory `path`, which exists. Fails with the system's error. Once `fenced` says so,
/// what would change anything there fails with LogError::Fenced.
[[nodiscard]] boost::system::result<std::unique_ptr<Disk>> open_directory(
    const std::string& path, Fence fenced = [] { return false; });

} // namespace switchyard::raft
