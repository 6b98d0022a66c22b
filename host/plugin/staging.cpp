#include <host/file/absolute_path.hpp>
#include <host/file/new_file.hpp>
#include <host/file/read_directory.hpp>
#include <host/file/trusted_user.hpp>
#include <host/plugin/staging.hpp>

#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <atomic>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace switchyard::host {
namespace {

namespace fs = std::filesystem;
using enum RefusalCode;

/// Writes all of it; 0 or errno.
int write_all(int to, const char* bytes, std::size_t size) {
  while (size != 0) {
    const auto written = ::write(to, bytes, size);
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    bytes += written;
    size -= static_cast<std::size_t>(written);
  }
  return 0;
}

/// False once it was removed from its directory.
bool has_name(const FileDescriptor& file) {
  struct stat found {};

  return ::fstat(file.get(), &found) == 0 && found.st_nlink != 0;
}

bool is_at(const FileDescriptor& file, const std::string& path) {
  struct stat held {};

  struct stat named {};

  return ::fstat(file.get(), &held) == 0 && ::lstat(path.c_str(), &named) == 0 &&
         held.st_dev == named.st_dev && held.st_ino == named.st_ino;
}

/// A name in `directory` that nobody has taken, and its file.
std::pair<FileDescriptor, std::string> make_file(const std::string& directory) {
  static std::atomic<unsigned> number{0};
  for (;;) {
    auto path = directory + "/." + std::to_string(::getpid()) + '-' + std::to_string(number++);
    FileDescriptor file{::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0500)};
    if (!file.open() && errno == EEXIST) continue;
    if (file.open()) {
      // Before it was locked another process may have taken it for a left-over.
      if (::flock(file.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) continue;
      if (!has_name(file)) continue;
    }
    return {std::move(file), std::move(path)};
  }
}

/// Of the file system in which `directory` would be made.
bool is_mounted_noexec(const std::string& directory) {
  struct statvfs mounted {};

  auto above = absolute_path(directory);
  while (::statvfs(above.c_str(), &mounted) != 0 && errno == ENOENT && above.has_relative_path())
    above = above.parent_path();
  return (mounted.f_flag & ST_NOEXEC) != 0;
}

/// Maps a page of a new file for execution, as the loader will.
bool lets_code_run(const std::string& directory) {
  const auto [file, path] = make_file(directory);
  if (!file.open()) return true; // another fault, which stage() will name
  ::unlink(path.c_str());
  const char byte = 0;
  if (write_all(file.get(), &byte, 1) != 0) return true;
  auto* page = ::mmap(nullptr, 1, PROT_READ | PROT_EXEC, MAP_PRIVATE, file.get(), 0);
  if (page == MAP_FAILED) return errno != EPERM;
  ::munmap(page, 1);
  return true;
}

/// As make_file() and StagedFile::name() call one.
bool is_name_of_copy(std::string_view name) {
  if (name.starts_with('.')) return name.find_first_not_of("0123456789-", 1) == name.npos;
  if (!name.ends_with(".so")) return false;
  name.remove_suffix(3);
  const auto stem = name.substr(0, name.find_last_not_of("0123456789") + 1);
  return stem.size() < name.size() && stem.ends_with("-g");
}

/// Removes the copies of processes that have ended, and nothing that an operator has put there.
void remove_leftovers(const std::string& directory) {
  std::error_code ec;
  for (const auto& entry : read_directory(directory)) {
    if (!entry.is_regular_file(ec) || entry.is_symlink(ec)) continue;
    if (!is_name_of_copy(entry.path().filename().native())) continue;
    const FileDescriptor file{::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW)};
    // Only who holds the lock removes a file: one that has its name now keeps it until then.
    if (file.open() && ::flock(file.get(), LOCK_EX | LOCK_NB) == 0 && has_name(file))
      ::unlink(entry.path().c_str());
  }
}

std::string staging_path(const std::string& data_dir) {
  return (absolute_path(data_dir) / "plugins").native();
}

/// The directory above `path`: whoever may rename that can put other bytes in the place of those
/// that were judged.
std::optional<Refusal>
judge_data_dir(const std::string& path, uid_t owner, std::string_view plugin = {}) {
  const auto wrong = [&](const std::string& what) {
    return refuse(StagingUnusable, plugin, {path, what});
  };

  struct stat found {};

  if (::stat(fs::path{path}.parent_path().c_str(), &found) != 0)
    return std::nullopt; // not yet made
  if (!is_trusted_user(found.st_uid, owner))
    return wrong("data_dir belongs to user " + std::to_string(found.st_uid));
  if ((found.st_mode & (S_IWOTH | S_ISVTX)) == S_IWOTH)
    return wrong("anybody may write to data_dir (mode " + octal(found.st_mode) + ")");
  return std::nullopt;
}

/// What stands at `path`, which is to be `owner`'s.
std::optional<Refusal>
judge_private(const std::string& path, uid_t owner, std::string_view plugin = {}) {
  const auto wrong = [&](RefusalCode code, const std::string& what) {
    return refuse(code, plugin, {path, what});
  };

  struct stat found {};

  if (::lstat(path.c_str(), &found) != 0) return wrong(StagingUnusable, error_text(errno));
  if (!S_ISDIR(found.st_mode)) return wrong(StagingForeign, "it is not a directory");
  if (found.st_uid != owner)
    return wrong(StagingForeign, "it belongs to user " + std::to_string(found.st_uid));
  if ((found.st_mode & 077) != 0) {
    return wrong(
        StagingForeign, "others than its owner can use it (mode " + octal(found.st_mode) + ")");
  }
  return std::nullopt;
}

std::optional<Refusal>
judge_staging(const std::string& path, uid_t owner, std::string_view plugin = {}) {
  if (auto refusal = judge_private(path, owner, plugin)) return refusal;
  if (auto refusal = judge_data_dir(path, owner, plugin)) return refusal;
  if (!lets_code_run(path)) return refuse(StagingNoExec, plugin, {path});
  return std::nullopt;
}

} // namespace

StagedFile::~StagedFile() {
  if (file_.open() && !kept_) ::unlink(path_.c_str());
}

std::string StagedFile::bytes_if_removed() const {
  if (is_at(file_, path_)) return {};
  std::string bytes(size_, '\0');
  const auto got = ::pread(file_.get(), bytes.data(), bytes.size(), 0);
  return std::cmp_equal(got, size_) ? std::move(bytes) : std::string{};
}

boost::system::result<std::uint32_t>
StagedFile::name(std::string_view id, std::string_view version, std::uint32_t generation) {
  const auto directory = path_.substr(0, path_.rfind('/') + 1);
  const auto stem =
      directory + std::string{id} + '-' + std::string{version} + '-' + sha256_.substr(0, 8) + "-g";
  for (;; ++generation) {
    auto path = stem + std::to_string(generation) + ".so";
    if (::link(path_.c_str(), path.c_str()) == 0) {
      ::unlink(path_.c_str());
      path_ = std::move(path);
      return generation;
    }
    if (errno != EEXIST) return boost::system::error_code{errno, boost::system::system_category()};
  }
}

OrRefusal<void> judge_place_of_copy(const std::string& copy, std::string_view source) {
  const auto directory = fs::path{copy}.parent_path().native();
  const auto refusal = judge_private(directory, ::geteuid());
  if (!refusal) return {};
  if (owner_of(directory)) return *refusal;
  return refuse(CopyMissing, {}, {source, copy});
}

MappedFile::MappedFile(const StagedFile& file) {
  const FileDescriptor opened{::open(file.path().c_str(), O_RDONLY | O_CLOEXEC)};
  auto* bytes = opened.open()
                    ? ::mmap(nullptr, file.size(), PROT_READ, MAP_PRIVATE, opened.get(), 0)
                    : MAP_FAILED;
  if (bytes != MAP_FAILED) {
    bytes_ = {static_cast<const std::byte*>(bytes), file.size()};
  } else if (file.size() != 0) {
    error_ = errno;
  }
}

MappedFile::~MappedFile() {
  if (!bytes_.empty()) ::munmap(const_cast<std::byte*>(bytes_.data()), bytes_.size());
}

OrRefusal<StagingDirectory> StagingDirectory::open(const std::string& data_dir) {
  const auto path = staging_path(data_dir);
  if (const auto made = make_directories(fs::path{path}.parent_path()); !made)
    return refuse(StagingUnusable, "", {path, made.error().message()});
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)
    return refuse(StagingUnusable, "", {path, error_text(errno)});
  if (auto refusal = judge_staging(path, ::geteuid())) return *std::move(refusal);
  remove_leftovers(path);
  return StagingDirectory{path};
}

OrRefusal<StagingDirectory> StagingDirectory::temporary() {
  std::error_code ec;
  auto path = (fs::temp_directory_path(ec) / "switchyard-XXXXXX").native();
  if (ec || ::mkdtemp(path.data()) == nullptr)
    return refuse(TrialUnusable, "", {path, ec ? ec.message() : error_text(errno)});
  StagingDirectory made{path};
  made.temporary_.reset(new std::string{std::move(path)});
  if (!lets_code_run(made.path_))
    return refuse(TrialUnusable, "", {made.path_, "nothing there may be executed (noexec)"});
  return made;
}

OrRefusal<void> StagingDirectory::judge(const std::string& data_dir) {
  const auto path = staging_path(data_dir);

  struct stat found {};

  const bool made = ::lstat(path.c_str(), &found) == 0 || errno != ENOENT; // else open() will
  if (!made && is_mounted_noexec(path)) return refuse(StagingNoExec, "", {path});
  if (!made && ::stat(data_dir.c_str(), &found) != 0) return {};
  const auto user = ::geteuid() == 0 ? found.st_uid : ::geteuid();
  if (auto refusal = made ? judge_staging(path, user) : judge_data_dir(path, user))
    return *std::move(refusal);
  return {};
}

std::optional<uid_t> StagingDirectory::owner(const std::string& data_dir) {
  return owner_of(staging_path(data_dir));
}

void StagingDirectory::Remove::operator()(const std::string* directory) const noexcept {
  const std::unique_ptr<const std::string> held{directory};
  std::error_code left;
  fs::remove_all(*held, left);
}

OrRefusal<StagedFile> StagingDirectory::stage(const PluginSource& source) {
  const auto from = open_library(source);
  if (!from) return from.error();

  if (!temporary_) ::mkdir(path_.c_str(), 0700); // somebody may have tidied data_dir
  auto [to, path] = make_file(path_);
  const auto failed = [&](int error) {
    return refuse(StagingFailed, source.plugin, {source.path, path_, error_text(error)});
  };
  if (!to.open()) return failed(errno);
  StagedFile copy{std::move(to), path}; // removed on every way out but the last
  if (!temporary_) { // a stranger may have made it after that, or it has been mounted anew
    if (auto refusal = judge_staging(path_, ::geteuid(), source.plugin)) return *std::move(refusal);
  }

  int unwritten = 0;
  auto sha256 = read_and_hash(*from, [&](std::string_view piece) {
    if (unwritten == 0) unwritten = write_all(copy.file_.get(), piece.data(), piece.size());
    copy.size_ += piece.size();
  });
  if (unwritten != 0) return failed(unwritten);
  if (!sha256)
    return refuse(FileUnreadable, source.plugin, {source.path, sha256.error().message()});
  if (::fchmod(copy.file_.get(), 0500) != 0) return failed(errno);
  copy.sha256_ = *std::move(sha256);
  return copy;
}

} // namespace switchyard::host
