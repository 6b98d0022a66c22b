#pragma once

#include <openssl/bio.h>

namespace switchyard::host {

/// What OpenSSL reads and writes `socket` by, which it does not own; null without memory.
///
/// OpenSSL asks for the header of a record and then for its body. This takes up to 16 KiB from the
/// socket at once, and holds memory only while some are left: BIO_pending() says how many.
/// BIO_set_fd() drops them.
[[nodiscard]] BIO* new_wire(int socket) noexcept;

} // namespace switchyard::host
