#pragma once

#include <boost/system/result.hpp>
#include <sys/types.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace switchyard::host {

/// What happens to a file that is already there.
enum class Existing : std::uint8_t { Keep, Replace };

/// Writes a whole file or none: it appears under `path` at once, with all of `bytes` and `mode`,
/// also when the machine stops in the middle. One that is replaced keeps its owner, group and mode,
/// as far as this process may give them. Fails with what the system says; with EEXIST for a
/// file that is to be kept.
[[nodiscard]] boost::system::result<void>
write_file(const std::string& path, const std::string& bytes, mode_t mode, Existing existing);

struct FileToWrite {
  std::string path;
  std::string_view bytes;
  mode_t mode;
};

struct Unwritten {
  std::string path;
  boost::system::error_code error;
};

/// As write_file() for several that belong together, in their order. None gets its name before all
/// are on the disk, so a disk that is full replaces none; with Existing::Keep a failure leaves
/// none.
[[nodiscard]] boost::system::result<void, Unwritten>
write_files(std::span<const FileToWrite> files, Existing existing);

/// Removes what processes that were killed while they wrote `path` have left beside it. For who
/// alone writes that file.
void remove_unfinished(const std::string& path);

/// Makes the directory `path` and those above it that are missing. Whatever the umask allows, only
/// their owner may write to them. Fails with what the system says.
[[nodiscard]] boost::system::result<void> make_directories(const std::string& path);

/// Has a file or a directory that is there outlast a loss of power, with its name. Fails with what
/// the system says.
[[nodiscard]] boost::system::result<void> make_durable(const std::string& path);

} // namespace switchyard::host
