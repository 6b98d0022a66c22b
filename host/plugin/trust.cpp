#include <host/file/trusted_user.hpp>
#include <host/plugin/trust.hpp>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <memory>
#include <unistd.h>
#include <utility>

namespace switchyard::host {

namespace {

using enum RefusalCode;

struct Free {
  void operator()(EVP_PKEY* key) const noexcept { EVP_PKEY_free(key); }

  void operator()(EVP_MD_CTX* context) const noexcept { EVP_MD_CTX_free(context); }

  void operator()(std::FILE* file) const noexcept { std::fclose(file); }
};

using Key = std::unique_ptr<EVP_PKEY, Free>;
using Context = std::unique_ptr<EVP_MD_CTX, Free>;
using File = std::unique_ptr<std::FILE, Free>;

/// Else a clause about a file of keys.
template <class T>
using OrClause = boost::system::result<T, std::string>;

/// Nobody is there to type a password.
int no_password(char*, int, int, void* asked) {
  *static_cast<bool*>(asked) = true;
  return -1;
}

/// Does not wait for somebody to write into a pipe; who can write a public key decides what runs.
OrClause<File> open_keys(const std::string& path) {
  const int opened = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (opened < 0) return error_text(errno);
  File file{::fdopen(opened, "r")};

  struct stat found {};

  if (!file || ::fstat(opened, &found) != 0) return error_text(errno);
  if (!S_ISREG(found.st_mode)) return std::string{"it is no regular file"};
  if (!is_trusted_user(found.st_uid)) return "it belongs to user " + std::to_string(found.st_uid);
  if ((found.st_mode & (S_IWGRP | S_IWOTH)) != 0)
    return std::string{"others than its owner can write it: chmod go-w"};
  return file;
}

/// All that `read` finds in `file`, one at least.
OrClause<std::vector<Key>>
read_keys(std::FILE* file, decltype(&PEM_read_PUBKEY) read, const char* kind) {
  std::vector<Key> keys;
  bool encrypted = false;
  while (Key key{read(file, nullptr, &no_password, &encrypted)})
    keys.push_back(std::move(key));
  ERR_clear_error();
  if (!keys.empty()) return keys;
  if (encrypted)
    return std::string{"it is encrypted, and nobody is asked for a password here: sign with "
                       "\"openssl pkeyutl -sign -rawin -inkey KEY -in FILE -out FILE.sig\""};
  return std::string{"it holds no "} + kind + " key in PEM";
}

/// One at least.
OrClause<std::vector<Key>> of_ed25519(std::vector<Key> keys) {
  std::erase_if(
      keys, [](const Key& key) { return EVP_PKEY_get_id(key.get()) != EVP_PKEY_ED25519; });
  if (keys.empty()) return std::string{"it is no Ed25519 key"};
  return keys;
}

/// Those that begin in `file` (RFC 7468, 13), whole or not: OpenSSL stops at a damaged one as it
/// does at the end.
std::size_t count_public_keys(std::FILE* file) {
  std::rewind(file);
  std::size_t count = 0;
  for (std::array<char, 256> line{}; std::fgets(line.data(), line.size(), file) != nullptr;)
    if (line[0] != '#' && std::strstr(line.data(), "-----BEGIN PUBLIC KEY") != nullptr) ++count;
  return count;
}

OrClause<std::vector<Key>> public_keys(const std::string& path) {
  const auto file = open_keys(path);
  if (!file) return file.error();
  auto keys = read_keys(file->get(), &PEM_read_PUBKEY, "public");
  if (!keys) return keys;
  if (keys->size() < count_public_keys(file->get()))
    return std::string{"one of the keys in it is cut off or damaged: write the file anew"};
  return of_ed25519(*std::move(keys));
}

OrClause<std::vector<Key>> private_keys(const std::string& path) {
  const auto file = open_keys(path);
  if (!file) return file.error();
  auto keys = read_keys(file->get(), &PEM_read_PrivateKey, "private");
  if (!keys) return keys;
  return of_ed25519(*std::move(keys));
}

const unsigned char* bytes_of(const void* data) {
  return static_cast<const unsigned char*>(data);
}

enum class Signed : std::uint8_t { Yes, No, Unknown };

Signed verify_once(EVP_PKEY* key, const TrustEvidence& evidence) {
  const Context context{EVP_MD_CTX_new()};
  const auto begun =
      context && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key) == 1;
  const auto verdict = !begun ? -1
                              : EVP_DigestVerify(
                                    context.get(),
                                    bytes_of(evidence.signature.data()),
                                    evidence.signature.size(),
                                    bytes_of(evidence.bytes.data()),
                                    evidence.bytes.size());
  ERR_clear_error();
  return verdict == 1 ? Signed::Yes : verdict == 0 ? Signed::No : Signed::Unknown;
}

/// OpenSSL 3.0 also says no when it has lacked memory, and for a no a kept version is given up.
Signed verify(EVP_PKEY* key, const TrustEvidence& evidence) {
  return verify_once(key, evidence) == Signed::Yes ? Signed::Yes : verify_once(key, evidence);
}

} // namespace

OrRefusal<void>
judge_trust(std::string_view plugin, const TrustEvidence& evidence, const TrustTerms& terms) {
  if (!terms.sha256.empty() && terms.sha256 != evidence.sha256) {
    return refuse(
        PinDiffers, plugin, {evidence.path, evidence.sha256, terms.sha256_place, terms.sha256});
  }
  if (terms.keys.empty()) return {};
  if (evidence.signature.empty())
    return refuse(SignatureMissing, plugin, {evidence.path, evidence.path});
  if (evidence.signature.size() != kSignatureSize) {
    const auto size = evidence.signature.size(); // no more than one byte beyond was read
    const auto has = size > kSignatureSize ? "more" : std::to_string(size);
    return refuse(SignatureMalformed, plugin, {evidence.path, std::to_string(kSignatureSize), has});
  }
  bool good = false;
  for (const auto& file : terms.keys) {
    const auto keys = public_keys(file);
    if (!keys) return refuse(KeyUnusable, plugin, {file, keys.error()});
    for (const auto& key : *keys) {
      if (good) break;
      const auto verdict = verify(key.get(), evidence);
      if (verdict == Signed::Unknown)
        return refuse(KeyUnusable, plugin, {file, "OpenSSL cannot verify with it"});
      good = verdict == Signed::Yes;
    }
  }
  if (!good) return refuse(SignatureWrong, plugin, {evidence.path});
  return {};
}

boost::system::result<std::string, KeyFault>
sign(std::span<const std::byte> bytes, const std::string& key_file) {
  const auto keys = private_keys(key_file);
  if (!keys) return KeyFault{keys.error()};
  const Context context{EVP_MD_CTX_new()};
  std::string signature(kSignatureSize, '\0');
  auto size = signature.size();
  if (EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, keys->front().get()) != 1 ||
      EVP_DigestSign(
          context.get(),
          reinterpret_cast<unsigned char*>(signature.data()),
          &size,
          bytes_of(bytes.data()),
          bytes.size()) != 1 ||
      size != kSignatureSize) {
    ERR_clear_error();
    return KeyFault{"OpenSSL cannot sign with it"};
  }
  return {boost::system::in_place_value, std::move(signature)};
}

} // namespace switchyard::host
