#pragma once

#include <host/config/config.hpp>
#include <host/file/file_descriptor.hpp>
#include <host/plugin/refusal.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::host {

/// No plugin is larger than this; in bytes.
inline constexpr std::uint64_t kPluginSizeMax = std::uint64_t{1} << 30;

/// Where the file of a plugin is, as the operator named it.
struct PluginSource {
  std::string plugin; ///< name in plugins.toml
  std::string path;
  std::string place; ///< "plugins.toml:12"
  std::optional<std::string>
      signature{}; ///< that came with it before; nothing: what is in path.sig
};

/// Opens the file, if it may be taken: regular, owned by root or us, writable by its owner alone,
/// in a directory of which the same holds except that its group may write to it, and not elsewhere
/// by a symbolic link. All of it is asked of the open file, so that nobody changes it in between.
[[nodiscard]] OrRefusal<FileDescriptor> open_library(const PluginSource& source);

/// Gives `take` all of `file`, piece by piece, and returns its SHA-256 in hex, lower case. Fails
/// with what the system says; with EFBIG beyond kPluginSizeMax.
[[nodiscard]] boost::system::result<std::string>
read_and_hash(const FileDescriptor& file, const std::function<void(std::string_view)>& take = {});

/// At most one byte more than a signature has; empty when there is none.
[[nodiscard]] OrRefusal<std::string> signature_of(const PluginSource& library);

/// The sha256 of the library, if it can be `plugin` as far as verify_plugin sees. `pin_place` is
/// where its sha256 is said, unless the library is named there too.
[[nodiscard]] OrRefusal<std::string> judge_library(
    const PluginSource& library, const PluginConfig& plugin, const std::string& pin_place = {});

/// True when the file, its signature or a key could not be read, as for want of descriptors: the
/// file may be sound, and nothing is to be forgotten for it.
[[nodiscard]] bool says_nothing_of_the_file(const Refusal& refusal) noexcept;

/// As read_and_hash(), of whatever is at `path`: what is taken is judged by its copy.
[[nodiscard]] boost::system::result<std::string> hash_file(const std::string& path);

/// The same for comparisons: nothing when it cannot be read.
[[nodiscard]] std::optional<std::string> sha256_of(const std::string& path);

/// A file of ours whose sha256 is known.
struct HashedFile {
  std::string path;
  std::string sha256;
};

/// As sha256_of(), unless a start would not take it from there as `plugin`, for where it is or for
/// its signature. Without trusted_keys it is compared with the `likely` ones first, which is much
/// faster.
[[nodiscard]] OrRefusal<std::string> sha256_if_trusted(
    const std::string& path,
    const PluginConfig& plugin,
    const std::vector<HashedFile>& likely = {});

} // namespace switchyard::host
