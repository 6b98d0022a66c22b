#include <host/file/new_file.hpp>
#include <host/file/read_directory.hpp>

#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <string_view>
#include <unistd.h>
#include <utility>
#include <vector>

namespace switchyard::host {
namespace {

/// Six characters alone would also be those of an operator's "FILE.backup".
constexpr const char* kUnfinished = ".unfinished-";

boost::system::error_code last_error() {
  return {errno, boost::system::system_category()};
}

bool write_all(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto written = write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

bool sync_file(const std::string& path) {
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return false;
  const auto synced = fsync(descriptor) == 0;
  close(descriptor);
  return synced;
}

std::string directory_of(const std::string& path) {
  const auto slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, slash + 1);
}

/// Gives the finished file its name.
bool publish(const std::string& temporary, const std::string& path, Existing existing) {
  if (existing == Existing::Replace) return rename(temporary.c_str(), path.c_str()) == 0;
  if (link(temporary.c_str(), path.c_str()) != 0) return false; // unlike rename, never replaces
  unlink(temporary.c_str());
  return true;
}

/// Gives the new file owner, group and rights of the one at `path`, as far as that can be done.
bool take_rights(int descriptor, const std::string& path) {
  struct stat before {};

  if (stat(path.c_str(), &before) != 0 || fchown(descriptor, before.st_uid, before.st_gid) != 0)
    return false;
  constexpr const char* kAcl = "system.posix_acl_access"; // then the group's bits are its mask
  std::array<char, 4096> acl{};
  const auto size = getxattr(path.c_str(), kAcl, acl.data(), acl.size());
  if (size > 0) return fsetxattr(descriptor, kAcl, acl.data(), static_cast<size_t>(size), 0) == 0;
  if (errno != ENODATA && errno != ENOTSUP) return false;
  fremovexattr(descriptor, kAcl); // which new files of the directory may get
  return fchmod(descriptor, before.st_mode & 07777U) == 0;
}

/// Puts `file` on the disk beside its path, under the name that is returned.
boost::system::result<std::string> write_beside(const FileToWrite& file, Existing existing) {
  auto temporary = file.path + kUnfinished + "XXXXXX";
  const int descriptor = mkostemp(temporary.data(), O_CLOEXEC);
  if (descriptor < 0) return last_error();

  const bool as_before = existing == Existing::Replace && take_rights(descriptor, file.path);
  const auto done = write_all(descriptor, file.bytes) &&
                    (as_before || fchmod(descriptor, file.mode) == 0) && fsync(descriptor) == 0;
  const auto error = last_error();
  close(descriptor);
  if (done) return temporary;
  unlink(temporary.c_str());
  return error;
}

} // namespace

boost::system::result<void>
write_file(const std::string& path, const std::string& bytes, mode_t mode, Existing existing) {
  const auto written = write_files(std::array{FileToWrite{path, bytes, mode}}, existing);
  if (!written) return written.error().error;
  return {};
}

boost::system::result<void, Unwritten>
write_files(std::span<const FileToWrite> files, Existing existing) {
  std::vector<std::string> made; // what a failure removes
  const auto failed = [&made](const FileToWrite& file, boost::system::error_code error) {
    for (const auto& name : made)
      unlink(name.c_str());
    return Unwritten{file.path, error};
  };
  for (const auto& file : files) {
    auto temporary = write_beside(file, existing);
    if (!temporary) return failed(file, temporary.error());
    made.push_back(*std::move(temporary));
  }
  for (std::size_t at = 0; at < files.size(); ++at) {
    if (!publish(made[at], files[at].path, existing)) return failed(files[at], last_error());
    made[at] = existing == Existing::Keep ? files[at].path : std::string{};
  }
  for (const auto& file : files) {
    if (!sync_file(directory_of(file.path))) return failed(file, last_error());
  }
  return {};
}

void remove_unfinished(const std::string& path) {
  const auto begins = std::filesystem::path{path + kUnfinished}.filename().native();
  for (const auto& entry : read_directory(directory_of(path))) {
    if (entry.path().filename().native().starts_with(begins)) unlink(entry.path().c_str());
  }
}

boost::system::result<void> make_directories(const std::string& path) {
  if (struct stat found{}; ::stat(path.c_str(), &found) == 0) {
    if (S_ISDIR(found.st_mode)) return {};
    return boost::system::error_code{ENOTDIR, boost::system::system_category()};
  }
  if (errno != ENOENT) return last_error();
  if (const auto slash = path.rfind('/'); slash != path.npos && slash != 0) {
    if (auto above = make_directories(path.substr(0, slash)); !above) return above;
  }
  // It is there by now if `path` ends in "/" or ".", or another process has been faster.
  if (::mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) return last_error();
  return {};
}

boost::system::result<void> make_durable(const std::string& path) {
  if (sync_file(path) && sync_file(directory_of(path))) return {};
  return last_error();
}

} // namespace switchyard::host
