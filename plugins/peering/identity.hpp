#pragma once

#include <switchyard/tls.hpp>

#include <plugins/peering/server.hpp>
#include <proto/x509/certificate.hpp>

#include <ctime>
#include <memory>
#include <optional>
#include <string>

namespace switchyard::peering {

/// The certificate authority of this cluster, by which others know its servers.
struct Authority {
  x509::Certificate root;
  std::string trust_domain; ///< "<uuid>.consul"
  bool own;                 ///< a leader of ours has made it, not one of Consul

  /// A sentence when it is not valid by this server's clock; else empty.
  [[nodiscard]] std::string outdated() const;

  /// What whoever dials asks for, and finds in the certificate.
  [[nodiscard]] std::string server_name(const std::string& datacenter) const {
    return "server." + datacenter + ".peering." + trust_domain;
  }
};

/// What is said while there is none, in Consul's words.
inline constexpr const char* kNoAuthority = "Connect CA is not yet initialized";

/// As the catalog has it; nothing until a leader has made one. Throws Failure.
[[nodiscard]] std::optional<Authority> authority_of(const Server& server);

/// Shows this server's certificate to whoever asks for it by the name for peerings. Its thread is
/// the server's.
class Identity {
public:
  /// `server` outlives this.
  explicit Identity(Server& server) : server_{server} {}

  /// Makes an authority if this server leads and there is none, or an outdated one that no peer
  /// knows; and a certificate if there is none or it is due. Looks again within a minute:
  /// certificates go by a clock that can be set.
  void look();

  /// Shows it no more.
  void leave() noexcept { shown_.reset(); }

private:
  void look_again();
  Task<> found();
  void show(const Authority& authority);

  Server& server_;
  bool founding_ = false;
  bool alarmed_ = false;    ///< a look is to come by itself
  std::string root_;        ///< that has signed what is shown
  std::time_t issued_ = 0;  ///< what is shown
  bool complained_ = false; ///< of the authority as it is
  std::unique_ptr<ServerCertificate> shown_;
};

} // namespace switchyard::peering
