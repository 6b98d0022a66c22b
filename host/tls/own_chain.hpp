#pragma once

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <ctime>
#include <memory>
#include <vector>

namespace switchyard::host {

/// They live as long as `stack` or another owner of theirs.
[[nodiscard]] std::vector<const X509*> to_vector(const STACK_OF(X509) * stack);

/// The way from the certificate of a context to an authority that the context trusts, as a peer
/// that is set up alike finds it at `now`. That one on the way has ended or not begun is no error
/// here; of an authority that has been renewed, the certificate is taken that holds.
class OwnChain {
public:
  /// `context` has a certificate, and outlives this.
  OwnChain(SSL_CTX* context, std::time_t now, int purpose = X509_PURPOSE_ANY);

  /// X509_V_OK, or why there is no way for that purpose.
  [[nodiscard]] int error() const noexcept { return error_; }

  /// The own one first, and alone if there is no way. They live as long as this.
  [[nodiscard]] std::vector<const X509*> certificates() const;

  /// One of those is an authority of the context, and not an intermediate behind its certificate.
  [[nodiscard]] bool is_trusted(const X509* certificate) const;

private:
  std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check_;
  int error_ = X509_V_OK;
};

} // namespace switchyard::host
