#include <host/tls/own_chain.hpp>

#include <openssl/err.h>

#include <algorithm>
#include <new>

namespace switchyard::host {
namespace {

int whatever_the_time(int sound, X509_STORE_CTX* check) {
  const int error = X509_STORE_CTX_get_error(check);
  return sound != 0 || error == X509_V_ERR_CERT_HAS_EXPIRED ||
         error == X509_V_ERR_CERT_NOT_YET_VALID;
}

} // namespace

std::vector<const X509*> to_vector(const STACK_OF(X509) * stack) {
  std::vector<const X509*> all;
  for (int at = 0; at < sk_X509_num(stack); ++at)
    all.push_back(sk_X509_value(stack, at));
  return all;
}

OwnChain::OwnChain(SSL_CTX* context, std::time_t now, int purpose)
    : check_{X509_STORE_CTX_new(), &X509_STORE_CTX_free} {
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(context, &intermediates);
  X509* const own = SSL_CTX_get0_certificate(context);
  auto* const check = check_.get();
  if (check == nullptr ||
      X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context), own, intermediates) != 1)
    throw std::bad_alloc{};
  X509_STORE_CTX_set_flags(check, X509_VERIFY_PARAM_get_flags(SSL_CTX_get0_param(context)));
  X509_STORE_CTX_set_purpose(check, purpose);
  X509_STORE_CTX_set_time(check, 0, now);
  X509_STORE_CTX_set_verify_cb(check, &whatever_the_time);
  if (X509_verify_cert(check) != 1) error_ = X509_STORE_CTX_get_error(check);
  ERR_clear_error();
}

std::vector<const X509*> OwnChain::certificates() const {
  if (error_ != X509_V_OK) return {X509_STORE_CTX_get0_cert(check_.get())};
  return to_vector(X509_STORE_CTX_get0_chain(check_.get()));
}

bool OwnChain::is_trusted(const X509* certificate) const {
  const auto all = certificates();
  return std::ranges::find(all, certificate) - all.begin() >=
         X509_STORE_CTX_get_num_untrusted(check_.get());
}

} // namespace switchyard::host
