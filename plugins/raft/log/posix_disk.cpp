#include <plugins/raft/log/error.hpp>
#include <plugins/raft/log/posix_disk.hpp>

#include <sys/stat.h>

#include <cerrno>
#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

namespace switchyard::raft {
namespace {

using boost::system::result;

boost::system::error_code last_error() {
  return {errno, boost::system::system_category()};
}

class Descriptor {
public:
  explicit Descriptor(int fd) noexcept : fd_{fd} {}

  ~Descriptor() { ::close(fd_); }

  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;

  [[nodiscard]] int get() const noexcept { return fd_; }

private:
  int fd_;
};

class PosixFile final : public File {
public:
  PosixFile(int fd, std::string path, Fence fenced) noexcept
      : fd_{fd}, path_{std::move(path)}, fenced_{std::move(fenced)} {}

  result<std::uint64_t> size() override {
    struct stat status {};

    if (::fstat(fd_.get(), &status) != 0) return last_error();
    return static_cast<std::uint64_t>(status.st_size);
  }

  result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    std::size_t done = 0;
    while (done < into.size()) {
      const auto n = ::pread(
          fd_.get(), into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
      if (n == 0) break;
      if (n > 0) {
        done += static_cast<std::size_t>(n);
      } else if (errno != EINTR) {
        return last_error();
      }
    }
    return done;
  }

  result<void> write(std::uint64_t offset, std::span<const std::byte> bytes) override {
    while (!bytes.empty()) {
      if (fenced_()) return LogError::Fenced;
      const auto n = ::pwrite(fd_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (n >= 0) {
        bytes = bytes.subspan(static_cast<std::size_t>(n));
        offset += static_cast<std::uint64_t>(n);
      } else if (errno != EINTR) {
        return last_error();
      }
    }
    return {};
  }

  result<void> resize(std::uint64_t bytes) override {
    if (fenced_()) return LogError::Fenced;
    const auto now = size();
    if (!now) return now.error();
    if (bytes < *now) {
      if (::ftruncate(fd_.get(), static_cast<off_t>(bytes)) != 0) return last_error();
      return {};
    }
    const auto more = static_cast<off_t>(bytes - *now);
    if (more == 0) return {};
    const int error = ::posix_fallocate(fd_.get(), static_cast<off_t>(*now), more);
    if (error != 0) return boost::system::error_code{error, boost::system::system_category()};
    return {};
  }

  result<void> sync() override {
    if (::fdatasync(fd_.get()) == 0) return {};
    const auto error = last_error();
    // Linux tells it once and keeps the pages as clean: the next start would take them for written.
    ::posix_fadvise(fd_.get(), 0, 0, POSIX_FADV_DONTNEED);
    return error;
  }

  void write_back() override { ::sync_file_range(fd_.get(), 0, 0, SYNC_FILE_RANGE_WRITE); }

  [[nodiscard]] bool displaced() const override {
    using Status = struct stat;
    Status own{};
    Status named{};
    if (::stat(path_.c_str(), &named) != 0) return errno == ENOENT;
    return ::fstat(fd_.get(), &own) == 0 &&
           (own.st_dev != named.st_dev || own.st_ino != named.st_ino);
  }

private:
  Descriptor fd_;
  const std::string path_;
  const Fence fenced_;
};

class Directory final : public Disk {
public:
  Directory(int fd, std::string path, Fence fenced) noexcept
      : fd_{fd}, path_{std::move(path)}, fenced_{std::move(fenced)} {}

  result<std::vector<std::string>> list() override {
    const int copy = ::openat(fd_.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (copy < 0) return last_error();
    const std::unique_ptr<DIR, int (*)(DIR*)> stream{::fdopendir(copy), ::closedir};
    if (!stream) {
      const auto error = last_error();
      ::close(copy);
      return error;
    }
    std::vector<std::string> names;
    errno = 0;
    while (const auto* entry = ::readdir(stream.get()))
      names.emplace_back(entry->d_name);
    if (errno != 0) return last_error();
    return names;
  }

  result<bool> has(const std::string& name) override {
    if (::faccessat(fd_.get(), name.c_str(), F_OK, 0) == 0) return true;
    if (errno == ENOENT) return false;
    return {boost::system::in_place_error, last_error()};
  }

  result<std::unique_ptr<File>> open(const std::string& name) override {
    if (fenced_()) return LogError::Fenced;
    const int fd = ::openat(fd_.get(), name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return last_error();
    return std::make_unique<PosixFile>(fd, path_ + '/' + name, fenced_);
  }

  result<void> remove(const std::string& name) override {
    if (fenced_()) return LogError::Fenced;
    if (::unlinkat(fd_.get(), name.c_str(), 0) != 0) return last_error();
    return {};
  }

  result<void> sync() override {
    if (::fsync(fd_.get()) != 0) return last_error();
    return {};
  }

private:
  Descriptor fd_;
  const std::string path_;
  const Fence fenced_;
};

} // namespace

result<std::unique_ptr<Disk>> open_directory(const std::string& path, Fence fenced) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return last_error();
  return std::make_unique<Directory>(fd, path, std::move(fenced));
}

} // namespace switchyard::raft
