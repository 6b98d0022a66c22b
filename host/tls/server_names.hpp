#pragma once

#include <boost/system/result.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

struct ssl_st;
struct x509_st;

namespace switchyard::host {

/// What a server shows a client that names it, and asks of it.
class TlsIdentity {
public:
  enum class Clients : std::uint8_t {
    Any,      ///< no certificate is asked for
    Verified, ///< one is asked for; who shows one must show a good one
    Required, ///< the same, and who shows none is refused
  };

  /// From PEM: the certificate and what leads to its root, its key, and who signs clients. Else a
  /// sentence.
  [[nodiscard]] static boost::system::result<std::shared_ptr<const TlsIdentity>, std::string>
  read(std::string_view certificate, std::string_view key, std::string_view roots, Clients clients);

  ~TlsIdentity();
  TlsIdentity(const TlsIdentity&) = delete;
  TlsIdentity& operator=(const TlsIdentity&) = delete;

  /// Makes it that of one connection, during the handshake. False when OpenSSL does not take it.
  [[nodiscard]] bool use(ssl_st* connection) const;

private:
  struct Parts;
  explicit TlsIdentity(std::unique_ptr<Parts> parts);

  const std::unique_ptr<Parts> parts_;
};

/// Identities besides that of [tls], by the name that a client asks for. Any thread.
class ServerNames {
public:
  /// Of whom an identity is: of two of one name the one that came last and serves counts.
  struct Owner {
    const void* id;
    std::string plugin;
    std::function<bool()> serves;
  };

  using Shared = std::shared_ptr<const TlsIdentity>;
  using Plugins = std::optional<std::vector<std::string>>; ///< by name; nothing: all

  /// RFC 6066, in lower case: a host name, whose first label may be a star.
  [[nodiscard]] static bool valid(std::string_view name);

  /// Names for which `taken` is true are the host's own from now on.
  void reserve(std::function<bool(const std::string&)> taken);

  /// Adds an identity for a valid `name`, or puts it in the place of the one that `owner` has for
  /// it. Else a sentence: the name is somebody else's.
  [[nodiscard]] std::string install(const Owner& owner, std::string_view name, Shared identity);

  void remove(const void* owner, std::string_view name);
  void remove_all(const void* owner);

  /// Null when no name of `plugins` fits, or `name` is the host's own. A name with one label more
  /// fits "*." and the rest.
  [[nodiscard]] Shared find(std::string_view name, const Plugins& plugins = {}) const;

  /// Every name, and its plugin.
  [[nodiscard]] std::map<std::string, std::string> all() const;

private:
  struct Installed {
    Owner owner;
    std::string name;
    Shared identity;
  };

  [[nodiscard]] Shared find_as(std::string_view name, const Plugins& plugins) const;

  mutable std::mutex mutex_;
  std::function<bool(const std::string&)> taken_;
  std::vector<Installed> installed_; ///< few: a scan is quick
};

} // namespace switchyard::host
