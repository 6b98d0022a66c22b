#pragma once

#include <openssl/err.h>
#include <openssl/x509v3.h>

namespace switchyard::host {

/// For a certificate that loops are to share, before they have it. OpenSSL would decode in the
/// first handshake, and tell other threads by a flag that ThreadSanitizer does not see in Debian's
/// library (openssl/openssl#25202). Extensions that are unsound fail each verification, as without
/// this.
inline void decode_extensions(const X509* certificate) {
  X509_check_purpose(const_cast<X509*>(certificate), -1, 0); // -1: nothing but that
  ERR_clear_error();
}

} // namespace switchyard::host
