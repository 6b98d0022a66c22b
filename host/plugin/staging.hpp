#pragma once

#include <host/file/file_descriptor.hpp>
#include <host/plugin/refusal.hpp>
#include <host/plugin/source.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace switchyard::host {

/// Our private copy of a plugin: the only file of it that is ever mapped, so that nobody can change
/// running code. Removed on destruction, unless kept; a copy that a process uses is locked (flock),
/// so that no other process takes it for a left-over.
class StagedFile {
public:
  ~StagedFile();
  StagedFile(StagedFile&&) noexcept = default;
  StagedFile& operator=(StagedFile&&) = delete;

  /// Absolute.
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

  [[nodiscard]] const std::string& sha256() const noexcept { return sha256_; } ///< hex, lower case

  [[nodiscard]] std::uint64_t size() const noexcept { return size_; }

  /// All of it once it is not at path() any more, as when somebody has tidied data_dir. Else, or
  /// when it cannot be read, nothing.
  [[nodiscard]] std::string bytes_if_removed() const;

  /// The last that it was given; empty: none.
  [[nodiscard]] const std::string& signature() const noexcept { return signature_; }

  void take_signature(std::string signature) noexcept { signature_ = std::move(signature); }

  /// Renames it to "<id>-<version>-<first 8 of sha256>-g<n>.so" with the first free n from
  /// `generation` on, which it returns; or what the system says.
  [[nodiscard]] boost::system::result<std::uint32_t>
  name(std::string_view id, std::string_view version, std::uint32_t generation);

  /// Leaves it where it is: its code stays in memory and a backtrace needs it.
  void keep() noexcept { kept_ = true; }

private:
  friend class StagingDirectory;

  StagedFile(FileDescriptor file, std::string path) noexcept
      : file_{std::move(file)}, path_{std::move(path)} {}

  FileDescriptor file_;
  std::string path_;
  std::string sha256_;
  std::string signature_;
  std::uint64_t size_ = 0;
  bool kept_ = false;
};

/// Whether the StagedFile at `copy` may be loaded by that path again, long after it was judged: its
/// directory may have been removed, and made anew by a stranger. `source`: what it is a copy of.
[[nodiscard]] OrRefusal<void> judge_place_of_copy(const std::string& copy, std::string_view source);

/// The bytes of a staged file, mapped for reading.
class MappedFile {
public:
  explicit MappedFile(const StagedFile& file);
  ~MappedFile();
  MappedFile(const MappedFile&) = delete;
  MappedFile& operator=(const MappedFile&) = delete;

  /// Empty when it could not be mapped.
  [[nodiscard]] std::span<const std::byte> bytes() const noexcept { return bytes_; }

  /// Why not, as errno; 0 also for a file that is empty.
  [[nodiscard]] int error() const noexcept { return error_; }

private:
  std::span<const std::byte> bytes_;
  int error_ = 0;
};

/// Where copies are kept: ours alone (0700), in a directory in which no stranger may rename it, and
/// on a file system that lets code run.
class StagingDirectory {
public:
  /// `<data_dir>/plugins`. Makes it if need be and removes copies that no process uses any more.
  [[nodiscard]] static OrRefusal<StagingDirectory> open(const std::string& data_dir);

  /// One for a trial, which goes with this object.
  [[nodiscard]] static OrRefusal<StagingDirectory> temporary();

  /// What open() would refuse, found without making or changing anything: who tries a configuration
  /// may be another user than the one that serves it. Root may try for anybody.
  [[nodiscard]] static OrRefusal<void> judge(const std::string& data_dir);

  /// The user who has served from `data_dir`, and alone can again; nothing before the first start.
  [[nodiscard]] static std::optional<uid_t> owner(const std::string& data_dir);

  /// Copies the file of a plugin, as open_library() takes it.
  [[nodiscard]] OrRefusal<StagedFile> stage(const PluginSource& source);

  [[nodiscard]] const std::string& path() const noexcept { return path_; }

private:
  struct Remove {
    void operator()(const std::string* directory) const noexcept;
  };

  explicit StagingDirectory(std::string path) : path_{std::move(path)} {}

  std::string path_;                                     ///< absolute
  std::unique_ptr<const std::string, Remove> temporary_; ///< the same, of a directory that goes
};

} // namespace switchyard::host
