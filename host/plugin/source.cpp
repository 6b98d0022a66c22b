#include <host/file/trusted_user.hpp>
#include <host/plugin/source.hpp>
#include <host/plugin/trust.hpp>
#include <host/plugin/verify.hpp>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <new>
#include <span>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace switchyard::host {
namespace {

namespace fs = std::filesystem;
using enum RefusalCode;

/// The directory that holds the open `file`, wherever links have led to.
std::optional<Refusal> judge_directory(const PluginSource& source, int file) {
  std::error_code ec;
  const auto opened = fs::read_symlink("/proc/self/fd/" + std::to_string(file), ec);
  const auto directory = opened.parent_path();

  struct stat found {};

  if (ec || ::stat(directory.c_str(), &found) != 0) {
    const auto why = ec ? "/proc, which tells where it is, has to be mounted (" + ec.message() + ')'
                        : error_text(errno);
    return refuse(FileUnreadable, source.plugin, {source.path, why});
  }
  if (!is_trusted_user(found.st_uid)) {
    return refuse(
        DirectoryOwner,
        source.plugin,
        {directory.native(), std::to_string(found.st_uid), std::to_string(::geteuid())});
  }
  if ((found.st_mode & S_IWOTH) != 0) {
    return refuse(DirectoryWritable, source.plugin, {directory.native(), octal(found.st_mode)});
  }
  const auto named = fs::canonical(fs::absolute(source.path, ec).parent_path(), ec);
  if (ec) return refuse(FileUnreadable, source.plugin, {source.path, ec.message()});
  if (directory != named) return refuse(LinkOutside, source.plugin, {source.path, opened.native()});
  return std::nullopt;
}

std::optional<Refusal> judge_file(const PluginSource& source, int file) {
  struct stat found {};

  if (::fstat(file, &found) != 0) {
    return refuse(FileUnreadable, source.plugin, {source.path, error_text(errno)});
  }
  if (!S_ISREG(found.st_mode)) return refuse(NotRegularFile, source.plugin, {source.path});
  if (!is_trusted_user(found.st_uid)) {
    return refuse(
        FileOwner,
        source.plugin,
        {source.path, std::to_string(found.st_uid), std::to_string(::geteuid())});
  }
  if ((found.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    return refuse(FileWritable, source.plugin, {source.path, octal(found.st_mode)});
  }
  if (found.st_size == 0) return refuse(FileEmpty, source.plugin, {source.path});
  if (static_cast<std::uint64_t>(found.st_size) > kPluginSizeMax) {
    return refuse(
        FileTooLarge,
        source.plugin,
        {source.path, std::to_string(found.st_size), std::to_string(kPluginSizeMax)});
  }
  return std::nullopt;
}

boost::system::error_code failure(int error) {
  return {error, boost::system::system_category()};
}

/// SHA-256 of what passes by.
class Sha256 {
public:
  void update(const void* bytes, std::size_t size) {
    sound_ = sound_ && EVP_DigestUpdate(context_.get(), bytes, size) == 1;
  }

  /// ENOMEM, whatever OpenSSL has lacked: a wrong digest would say that the file is another.
  [[nodiscard]] boost::system::result<std::string> hex() {
    std::array<unsigned char, 32> digest{};
    if (!sound_ || EVP_DigestFinal_ex(context_.get(), digest.data(), nullptr) != 1) {
      ERR_clear_error();
      return failure(ENOMEM);
    }
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::string text;
    for (const auto byte : digest) {
      text += kDigits[byte >> 4U];
      text += kDigits[byte & 15U];
    }
    return text;
  }

private:
  struct Free {
    void operator()(EVP_MD_CTX* context) const noexcept { EVP_MD_CTX_free(context); }
  };

  std::unique_ptr<EVP_MD_CTX, Free> context_{EVP_MD_CTX_new()};
  bool sound_ = context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1;
};

FileDescriptor open_to_read(const std::string& path) {
  return FileDescriptor{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)};
}

/// read_and_hash() into `bytes`, which may be too many for the process.
boost::system::result<std::string> keep_and_hash(const FileDescriptor& file, std::string& bytes) {
  try {
    if (struct stat found{}; ::fstat(file.get(), &found) == 0)
      bytes.reserve(std::min(static_cast<std::uint64_t>(found.st_size), kPluginSizeMax));
    return read_and_hash(file, [&](std::string_view piece) { bytes += piece; });
  } catch (const std::bad_alloc&) {
    return failure(ENOMEM);
  }
}

/// False, too, when one cannot be read.
bool same_bytes(const std::string& one, const std::string& other) {
  constexpr std::size_t kPiece = std::size_t{64} * 1024;
  const auto left = open_to_read(one);
  const auto right = open_to_read(other);
  std::vector<char> of_left(kPiece);
  std::vector<char> of_right(kPiece);
  for (;;) {
    const auto got = ::read(left.get(), of_left.data(), kPiece);
    if (got < 0 || ::read(right.get(), of_right.data(), kPiece) != got) return false;
    if (got == 0) return true;
    if (of_left != of_right) return false;
  }
}

} // namespace

OrRefusal<FileDescriptor> open_library(const PluginSource& source) {
  auto from = open_to_read(source.path);
  if (!from.open() && errno == ENOENT) {
    return refuse(FileMissing, source.plugin, {source.path, source.place});
  }
  if (!from.open()) {
    return refuse(FileUnreadable, source.plugin, {source.path, error_text(errno)});
  }
  if (auto refusal = judge_file(source, from.get())) return *std::move(refusal);
  if (auto refusal = judge_directory(source, from.get())) return *std::move(refusal);
  return from;
}

boost::system::result<std::string>
read_and_hash(const FileDescriptor& file, const std::function<void(std::string_view)>& take) {
  Sha256 sha256;
  std::vector<char> buffer(std::size_t{256} * 1024);
  for (std::uint64_t size = 0; size <= kPluginSizeMax;) {
    const auto got = ::read(file.get(), buffer.data(), buffer.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return failure(errno);
    if (got == 0) return sha256.hex();
    const std::string_view piece{buffer.data(), static_cast<std::size_t>(got)};
    sha256.update(piece.data(), piece.size());
    if (take) take(piece);
    size += piece.size();
  }
  return failure(EFBIG);
}

boost::system::result<std::string> hash_file(const std::string& path) {
  const auto file = open_to_read(path);
  if (!file.open()) return failure(errno);
  return read_and_hash(file);
}

std::optional<std::string> sha256_of(const std::string& path) {
  const auto sha256 = hash_file(path);
  return sha256 ? std::optional{*sha256} : std::nullopt;
}

OrRefusal<std::string> signature_of(const PluginSource& library) {
  if (library.signature) return *library.signature;
  const auto path = library.path + ".sig";
  const auto file = open_to_read(path);
  std::array<char, kSignatureSize + 1> bytes{};
  const auto got = file.open() ? ::read(file.get(), bytes.data(), bytes.size()) : -1;
  if (got >= 0) return std::string{bytes.data(), static_cast<std::size_t>(got)};
  if (errno == ENOENT) return std::string{};
  return refuse(FileUnreadable, library.plugin, {path, error_text(errno)});
}

OrRefusal<std::string> judge_library(
    const PluginSource& library, const PluginConfig& plugin, const std::string& pin_place) {
  const auto file = open_library(library);
  if (!file) return file.error();
  std::string text;
  const auto sha256 = keep_and_hash(*file, text);
  if (!sha256) return refuse(FileUnreadable, plugin.name, {library.path, sha256.error().message()});
  const auto signature = plugin.trusted_keys.empty() ? std::string{} : signature_of(library);
  if (!signature) return signature.error();
  const auto bytes = std::as_bytes(std::span{text});
  const auto trusted = judge_trust(
      plugin.name,
      {library.path, bytes, *sha256, *signature},
      {plugin.sha256, pin_place.empty() ? library.place : pin_place, plugin.trusted_keys});
  if (!trusted) return trusted.error();
  const auto verified = verify_plugin(plugin.name, library.path, bytes, plugin.isolation);
  if (!verified) return verified.error();
  return *sha256;
}

bool says_nothing_of_the_file(const Refusal& refusal) noexcept {
  return refusal.code == FileUnreadable || refusal.code == KeyUnusable;
}

OrRefusal<std::string> sha256_if_trusted(
    const std::string& path, const PluginConfig& plugin, const std::vector<HashedFile>& likely) {
  const PluginSource library{plugin.name, path, {}};
  if (!plugin.trusted_keys.empty()) return judge_library(library, plugin);
  const auto file = open_library(library);
  if (!file) return file.error();
  const auto same = std::ranges::find_if(
      likely, [&](const HashedFile& known) { return same_bytes(path, known.path); });
  if (same != likely.end()) return same->sha256;
  const auto sha256 = read_and_hash(*file);
  if (!sha256) return refuse(FileUnreadable, plugin.name, {path, sha256.error().message()});
  return *sha256;
}

} // namespace switchyard::host
