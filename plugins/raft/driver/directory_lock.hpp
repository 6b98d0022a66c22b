#pragma once

#include <switchyard/failure.hpp>

#include <plugins/raft/log/posix_disk.hpp>

#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <string>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace switchyard::raft {

/// The right to use a data directory, for one server and one generation of the plugin at a time.
class DirectoryLock {
public:
  /// Makes the directory (0700) if only that is missing. Throws Failure.
  explicit DirectoryLock(const std::string& path) {
    if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)
      fail("config.data_dir: cannot make ", path);
    const auto name = path + "/lock";
    fd_ = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd_ < 0) fail("cannot open ", name);
    claim();
    if (::flock(fd_, LOCK_EX | LOCK_NB) == 0) return;
    ::close(fd_);
    throw Failure{
        SY_BUSY,
        "the data directory " + path +
            " is in use by another server, or by the version of this "
            "plugin that serves; one at a time may have it"};
  }

  /// The lock that `descriptor` is, of another instance that has the directory, and goes on to have
  /// it: whoever lets go of it last gives it back. Throws Failure when it is that of another one.
  /// Goes on with the `token` of that one, 0 if it has told none: a claim of its own might come so
  /// late that it fences off who has gone on without it.
  DirectoryLock(const std::string& path, int descriptor, std::uint64_t token)
      : token_{token != 0 ? static_cast<off_t>(token) : next_token(descriptor)} {
    if (is_not_of(path, identity_of(descriptor))) {
      throw Failure{
          SY_INVALID,
          "what was handed over is the lock of another directory than " + path +
              ": data_dir changes with a restart only"};
    }
    fd_ = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    if (fd_ < 0) fail("cannot take the lock of ", path);
    if (::flock(fd_, LOCK_EX | LOCK_NB) == 0) return;
    ::close(fd_);
    throw Failure{SY_BUSY, "the lock of " + path + " was lost to another server"};
  }

  DirectoryLock(DirectoryLock&& other) noexcept
      : fd_{std::exchange(other.fd_, -1)}, token_{other.token_} {}

  DirectoryLock& operator=(DirectoryLock&&) = delete;

  [[nodiscard]] int descriptor() const noexcept { return fd_; }

  /// Fences off whoever has claimed the directory before: a generation that the host has given up
  /// shares the lock, and may go on whenever the disk lets it.
  void claim() noexcept { token_ = next_token(fd_); }

  /// The fencing token of the last claim; never 0.
  [[nodiscard]] std::uint64_t token() const noexcept { return static_cast<std::uint64_t>(token_); }

  /// Of the last claim, for as long as this lives.
  [[nodiscard]] Fence fence() const {
    return [fd = fd_, token = token_] { return ::lseek(fd, 0, SEEK_CUR) != token; };
  }

  /// Device and inode of a lock.
  using Identity = std::pair<dev_t, ino_t>;

  [[nodiscard]] Identity identity() const noexcept { return identity_of(fd_); }

  /// Why whoever opens the directory `path` now would not come to that lock; nothing: they would.
  [[nodiscard]] static std::optional<std::string>
  is_not_of(const std::string& path, Identity lock) {
    const auto name = path + "/lock";

    struct stat found {};

    if (::stat(name.c_str(), &found) != 0 || ::access(path.c_str(), R_OK | W_OK) != 0)
      return std::generic_category().message(errno);
    if (Identity{found.st_dev, found.st_ino} != lock) return "another one is in its place";
    return std::nullopt;
  }

  ~DirectoryLock() {
    if (fd_ >= 0) ::close(fd_);
  }

private:
  /// It is the offset of the open file, which they share as well.
  static off_t next_token(int descriptor) noexcept { return ::lseek(descriptor, 1, SEEK_CUR); }

  static Identity identity_of(int descriptor) noexcept {
    struct stat held {};

    ::fstat(descriptor, &held);
    return {held.st_dev, held.st_ino};
  }

  [[noreturn]] static void fail(const char* what, const std::string& path) {
    throw Failure{SY_INVALID, what + path + ": " + std::strerror(errno)};
  }

  int fd_ = -1;
  off_t token_ = 0;
};

} // namespace switchyard::raft
