#include <host/tls/session.hpp>
#include <host/tls/wire.hpp>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <new>

namespace switchyard::host {

namespace {

/// Bytes besides the clear ones that end a read: those of 256 records (RFC 8446, 5.2). Each costs
/// about 2 us while others wait for the loop, also an empty one, of which OpenSSL does not tell.
constexpr std::size_t kOverheadMax = 256 * (5 + 1 + 16);

/// SSL_get_error() and reason_of_failure() judge by both.
void forget_errors() noexcept {
  if (ERR_peek_error() != 0) ERR_clear_error(); // which is slow even when there are none
  errno = 0;
}

std::string reason_of_failure(const SSL* ssl, int error) {
  const long verdict = SSL_get_verify_result(ssl);
  if (verdict != X509_V_OK) return X509_verify_cert_error_string(verdict);
  if (const auto code = ERR_peek_last_error(); code != 0) {
    const char* text = ERR_reason_error_string(code);
    return text != nullptr ? text : "TLS error " + std::to_string(ERR_GET_REASON(code));
  }
  if (error == SSL_ERROR_SYSCALL && errno != 0) return std::strerror(errno);
  return "the peer closed the connection";
}

std::string_view text_of(const ASN1_STRING* text) {
  return {
      reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
      static_cast<std::size_t>(ASN1_STRING_length(text))};
}

} // namespace

void TlsSession::Free::operator()(ssl_st* ssl) const noexcept {
  SSL_free(ssl);
}

TlsSession::TlsSession(ssl_ctx_st* context, int socket, Role role) : ssl_{SSL_new(context)} {
  BIO* const wire = ssl_ != nullptr ? new_wire(socket) : nullptr;
  if (wire == nullptr) throw std::bad_alloc{};
  SSL_set_bio(ssl_.get(), wire, wire);
  if (role == Role::Server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
  }
}

void TlsSession::ask_for(const std::string& server_name, std::string_view alpn) {
  if (!server_name.empty()) {
    SSL_set_tlsext_host_name(ssl_.get(), server_name.c_str());
    // Without the name every certificate of the CA would do.
    SSL_set_hostflags(
        ssl_.get(),
        X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS); // as Go
    if (SSL_set1_host(ssl_.get(), server_name.c_str()) != 1) throw std::bad_alloc{};
  }
  if (!alpn.empty()) {
    std::string list(1, static_cast<char>(alpn.size()));
    list += alpn;
    SSL_set_alpn_protos(
        ssl_.get(),
        reinterpret_cast<const unsigned char*>(list.data()),
        static_cast<unsigned>(list.size()));
  }
}

TlsSession::Step TlsSession::judge(int result) noexcept {
  const int error = SSL_get_error(ssl_.get(), result);
  switch (error) {
  case SSL_ERROR_NONE: return Step::Done;
  case SSL_ERROR_WANT_READ: return Step::WantRead;
  case SSL_ERROR_WANT_WRITE: return Step::WantWrite;
  case SSL_ERROR_ZERO_RETURN: return Step::End;
  default:
    error_ = reason_of_failure(ssl_.get(), error);
    ERR_clear_error();
    return Step::Failed;
  }
}

TlsSession::Step TlsSession::handshake() noexcept {
  forget_errors();
  return judge(SSL_do_handshake(ssl_.get()));
}

TlsSession::Step
TlsSession::read(void* buffer, std::size_t capacity, std::size_t& transferred) noexcept {
  transferred = 0;
  if (read_failed_) return Step::Failed;
  forget_errors();
  auto step = Step::Done;
  BIO* const wire = SSL_get_rbio(ssl_.get());
  const auto limit = BIO_number_read(wire) + kOverheadMax;
  while (step == Step::Done && BIO_number_read(wire) < limit + transferred) {
    std::size_t count = 0;
    auto* const room = static_cast<char*>(buffer) + transferred;
    step = judge(SSL_read_ex(ssl_.get(), room, capacity - transferred, &count));
    transferred += count;
    if (transferred == capacity || !has_pending()) break;
  }
  read_failed_ = step == Step::Failed;
  return transferred > 0 ? Step::Done : step;
}

TlsSession::Step
TlsSession::write(const void* data, std::size_t size, std::size_t& transferred) noexcept {
  forget_errors();
  return judge(SSL_write_ex(ssl_.get(), data, size, &transferred));
}

bool TlsSession::has_pending() const noexcept {
  return read_failed_ || BIO_pending(SSL_get_rbio(ssl_.get())) > 0 || SSL_pending(ssl_.get()) > 0 ||
         (SSL_get_shutdown(ssl_.get()) & SSL_RECEIVED_SHUTDOWN) != 0;
}

bool TlsSession::say_goodbye() noexcept {
  if (SSL_is_init_finished(ssl_.get()) == 0) return true;
  ERR_clear_error();
  const int result = SSL_shutdown(ssl_.get());
  const bool waits = result < 0 && SSL_get_error(ssl_.get(), result) == SSL_ERROR_WANT_WRITE;
  ERR_clear_error();
  return !waits;
}

void TlsSession::forgo_goodbye() noexcept {
  SSL_set_quiet_shutdown(ssl_.get(), 1);
}

void TlsSession::forget_socket() noexcept {
  BIO_set_fd(SSL_get_rbio(ssl_.get()), -1, BIO_NOCLOSE); // one BIO reads and writes
}

std::string_view TlsSession::alpn() const noexcept {
  const unsigned char* name = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(ssl_.get(), &name, &size);
  return {reinterpret_cast<const char*>(name), size};
}

std::string_view TlsSession::server_name() const noexcept {
  const char* name = SSL_get_servername(ssl_.get(), TLSEXT_NAMETYPE_host_name);
  return name == nullptr ? std::string_view{} : name;
}

std::string_view TlsSession::peer_names() {
  if (!peer_names_.empty()) return peer_names_;
  const X509* certificate = SSL_get0_peer_certificate(ssl_.get());
  if (certificate == nullptr || SSL_get_verify_result(ssl_.get()) != X509_V_OK) return {};
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names{
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      &GENERAL_NAMES_free};
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const auto* value = static_cast<const ASN1_STRING*>(
        GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type));
    if (type != GEN_DNS && type != GEN_URI) continue;
    // A name with a line break or NUL in it would pass for two: it is nobody's name.
    const auto name = text_of(value);
    if (name.find_first_of(std::string_view{"\n\0", 2}) != name.npos) continue;
    if (!peer_names_.empty()) peer_names_ += '\n';
    peer_names_ += name;
  }
  return peer_names_;
}

} // namespace switchyard::host
