#pragma once

#include <boost/system/result.hpp>

#include <ctime>
#include <string>
#include <vector>

namespace switchyard::x509 {

/// A certificate and its private key (P-256), both PEM.
struct Certificate {
  std::string certificate;
  std::string key;
};

/// Who a certificate is for.
struct CertificateSubject {
  std::string common_name;
  std::vector<std::string> dns;       ///< subjectAltName
  std::vector<std::string> addresses; ///< subjectAltName; "127.0.0.1", "::1"
  bool server = false; ///< also good for the server's side of TLS, not only for a client's
  std::vector<std::string> uris = {}; ///< subjectAltName; "spiffe://example/agent"
};

/// Why there is no certificate, in one sentence for the operator.
struct CertificateFailure {
  std::string text;
};

template <class T>
using OrFailure = boost::system::result<T, CertificateFailure>;

/// Makes a certificate authority that signs itself, valid for `days` from `now`. Its name is
/// unique, so that chains of two of them are told apart. `uri` says what it signs for; empty: it
/// does not say.
[[nodiscard]] OrFailure<Certificate>
make_authority(std::time_t now, int days, const std::string& uri = {});

/// Makes a certificate signed by `authority`, valid for `days` from `now` but not beyond its
/// authority. Of several certificates of authorities that of the key is taken. Fails when there is
/// none of the key, or it is not that of an authority.
[[nodiscard]] OrFailure<Certificate> make_certificate(
    const Certificate& authority, const CertificateSubject& subject, std::time_t now, int days);

/// The names under which agents look for a server: "server.<dc>.<domain>" (verify_server_hostname),
/// "<node>.server.<dc>.<domain>" (SNI of native TLS), and this machine's own.
[[nodiscard]] CertificateSubject
server_subject(const std::string& node, const std::string& dc, const std::string& domain);

/// Whether `pem` holds a certificate. Nothing of it is verified.
[[nodiscard]] bool is_certificate(const std::string& pem);

/// Whether `pem` holds a certificate for that name of DNS.
[[nodiscard]] bool is_for(const std::string& pem, const std::string& name);

/// The first URI among the names of a certificate; empty when it has none, or `pem` holds none.
[[nodiscard]] std::string uri_of(const std::string& pem);

/// Whether `pem` holds a certificate that has begun at `now`, and not ended.
[[nodiscard]] bool valid_at(const std::string& pem, std::time_t now);

/// When a certificate ends: "2027-11-22 15:20:00 UTC". Empty when `pem` holds none.
[[nodiscard]] std::string end_of(const std::string& pem);

} // namespace switchyard::x509
