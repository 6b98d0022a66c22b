#include <host/tls/contexts.hpp>
#include <host/tls/extensions.hpp>
#include <host/tls/own_chain.hpp>
#include <proto/sniff/alpn.hpp>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <utility>

namespace switchyard::host {

namespace {

/// Why OpenSSL cannot use a file; `not_pem` when its contents are something else. The first error
/// is the cause, those after it say who passed it on.
std::string reason(const char* not_pem) {
  const auto code = ERR_peek_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) return std::strerror(ERR_GET_REASON(code));
  const auto judged = ERR_GET_LIB(code) == ERR_LIB_SSL || ERR_GET_LIB(code) == ERR_LIB_X509;
  const char* text = judged ? ERR_reason_error_string(code) : nullptr;
  return text != nullptr ? text : not_pem;
}

/// Nobody is there to type a password, and one that waits for it does not serve.
int no_password(char*, int, int, void*) {
  return -1;
}

/// One process-wide set of rules for every context.
ssl_ctx_st* new_context(const SSL_METHOD* method) {
  SSL_CTX* context = SSL_CTX_new(method);
  if (context == nullptr) throw std::bad_alloc{};
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  // Connections live for hours: resumption would save little and keep tickets and sessions in
  // memory.
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_default_passwd_cb(context, &no_password);
  // A key update ends a read: a peer that sends nothing else would keep the loop in SSL_read.
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  // Peers are shown what the file has, as by Go. Otherwise every handshake verifies the own
  // certificate to find its authority, and has the peer decode that too.
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  // Whatever is trusted is a trust anchor, as for Go, also if it has not signed itself.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_mode(
      context,
      SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
          SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  return context;
}

/// Where a connection has the name, a std::string, for which it was given a plugin's identity.
int name_slot() {
  static const int slot = SSL_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* name, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<std::string*>(name);
      });
  return slot;
}

bool keep_name(SSL* connection, const char* name) {
  auto kept = std::make_unique<std::string>(name);
  return SSL_set_ex_data(connection, name_slot(), kept.get()) == 1 && kept.release() != nullptr;
}

/// Who asks for one of the ListenerNames in `argument`, which may be null, is served as that says.
/// A server without a certificate answers others with alert unrecognized_name, as Consul does.
int choose_identity(SSL* connection, int* alert, void* argument) {
  const auto* listener = static_cast<const ListenerNames*>(argument);
  const char* name = SSL_get_servername(connection, TLSEXT_NAMETYPE_host_name);
  // The ClientHello behind a HelloRetryRequest is to name the same (RFC 8446 §4.1.2), but OpenSSL
  // takes any: a client would be let in by the rule of one name and be known by another.
  if (const auto* first = static_cast<std::string*>(SSL_get_ex_data(connection, name_slot()))) {
    if (name != nullptr && *first == name) return SSL_TLSEXT_ERR_OK;
    *alert = SSL_AD_ILLEGAL_PARAMETER;
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  }
  if (listener != nullptr && name != nullptr) {
    if (const auto identity = listener->names->find(name, listener->of)) {
      if (identity->use(connection) && keep_name(connection, name)) return SSL_TLSEXT_ERR_OK;
      *alert = SSL_AD_INTERNAL_ERROR;
      return SSL_TLSEXT_ERR_ALERT_FATAL;
    }
  }
  if (SSL_get_certificate(connection) != nullptr) return SSL_TLSEXT_ERR_NOACK;
  *alert = SSL_AD_UNRECOGNIZED_NAME;
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

/// RFC 7301: the first of our names that the client offers; none of them is a fatal alert.
int choose_alpn(
    SSL*,
    const unsigned char** chosen,
    unsigned char* size,
    const unsigned char* offered,
    unsigned offered_size,
    void* argument) {
  const auto name = sniff::choose_alpn(
      {reinterpret_cast<const char*>(offered), offered_size},
      *static_cast<const std::vector<std::string>*>(argument));
  if (name.empty()) return SSL_TLSEXT_ERR_ALERT_FATAL;
  *chosen = reinterpret_cast<const unsigned char*>(name.data());
  *size = static_cast<unsigned char>(name.size());
  return SSL_TLSEXT_ERR_OK;
}

std::string printed(const std::function<void(BIO*)>& print) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text{BIO_new(BIO_s_mem()), &BIO_free};
  print(text.get());
  char* begin = nullptr;
  const auto size = BIO_get_mem_data(text.get(), &begin);
  return {begin, static_cast<std::size_t>(size)};
}

/// They live as long as `context`.
std::vector<const X509*> authorities_of(SSL_CTX* context) {
  STACK_OF(X509)* const all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
  if (all == nullptr) throw std::bad_alloc{};
  auto authorities = to_vector(all);
  sk_X509_pop_free(all, &X509_free);
  return authorities;
}

} // namespace

void TlsContexts::Free::operator()(ssl_ctx_st* context) const noexcept {
  SSL_CTX_free(context);
}

TlsContexts::TlsContexts(
    std::vector<std::string> alpn, Listeners listeners, const ServerNames* names)
    : alpn_{std::move(alpn)},
      listeners_{std::move(listeners)},
      names_{names},
      listener_servers_(listeners_.size()),
      listener_names_(listeners_.size()) {}

TlsContexts::~TlsContexts() = default;

/// Certificate, key and authority for a context: from their files, or from contexts that have read
/// them. Each gives the sentence for a file that cannot be used, or an empty one.
class TlsContexts::Credentials {
public:
  explicit Credentials(const std::optional<TlsConfig>& config, const TlsContexts* read = nullptr)
      : config_{config}, read_{read} {}

  std::string use_certificate(SSL_CTX* context) const {
    if (read_ != nullptr) {
      SSL_CTX* const own = read_->client(true);
      STACK_OF(X509)* chain = nullptr;
      SSL_CTX_get0_chain_certs(own, &chain);
      SSL_CTX_use_cert_and_key(
          context, SSL_CTX_get0_certificate(own), SSL_CTX_get0_privatekey(own), chain, 1);
      return {};
    }
    const auto& config = *config_;
    if (SSL_CTX_use_certificate_chain_file(context, config.certificate.c_str()) != 1)
      return "tls.certificate: cannot use " + config.certificate + ": " +
             reason("it holds no certificate in PEM");
    if (SSL_CTX_use_PrivateKey_file(context, config.key.c_str(), SSL_FILETYPE_PEM) != 1)
      return "tls.key: cannot use " + config.key + ": " +
             reason("it holds no private key in PEM without a password");
    if (SSL_CTX_check_private_key(context) != 1)
      return "tls.key: " + config.key + " is not the key of the certificate " + config.certificate;
    decode_extensions(SSL_CTX_get0_certificate(context));
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context, &chain);
    std::ranges::for_each(to_vector(chain), decode_extensions);
    return {};
  }

  std::string use_ca(SSL_CTX* context) const {
    if (read_ != nullptr) {
      SSL_CTX_set1_cert_store(context, SSL_CTX_get_cert_store(read_->client(false)));
    } else if (SSL_CTX_load_verify_file(context, config_->ca.c_str()) != 1) {
      return "tls.ca: cannot use " + config_->ca + ": " + reason("it holds no certificate in PEM");
    } else if (has_revocations(context)) {
      return "tls.ca: " + config_->ca +
             " holds a revocation list, which is not supported: only a new authority shuts a "
             "certificate out";
    }
    std::ranges::for_each(authorities_of(context), decode_extensions);
    return {};
  }

  static bool has_revocations(SSL_CTX* context) {
    const auto* objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
    for (int at = 0; at < sk_X509_OBJECT_num(objects); ++at) {
      if (X509_OBJECT_get_type(sk_X509_OBJECT_value(objects, at)) == X509_LU_CRL) return true;
    }
    return false;
  }

  /// What a client is told of whose certificates are taken.
  void name_ca(SSL_CTX* context) const {
    SSL_CTX_set_client_CA_list(
        context,
        read_ != nullptr
            ? SSL_dup_CA_list(SSL_CTX_get_client_CA_list(read_->server(ServerTls::Native)))
            : SSL_load_client_CA_file(config_->ca.c_str()));
  }

private:
  const std::optional<TlsConfig>& config_;
  const TlsContexts* read_;
};

/// What a server asks of its client, and what it agrees on with it.
struct TlsContexts::Terms {
  bool trust_ca = true;
  bool verify = false;
  const std::vector<std::string>* alpn = nullptr; // lives as long as the context; null: no name
  ListenerNames* names = nullptr;                 // the same; null: one certificate for all
};

std::string
TlsContexts::fill_server(Context& server, const Terms& terms, const Credentials& from) const {
  server.reset(new_context(TLS_server_method()));
  SSL_CTX* context = server.get();
  SSL_CTX_set_tlsext_servername_callback(context, &choose_identity);
  SSL_CTX_set_tlsext_servername_arg(context, terms.names);
  if (terms.alpn != nullptr)
    SSL_CTX_set_alpn_select_cb(
        context, &choose_alpn, const_cast<std::vector<std::string>*>(terms.alpn));
  if (!has_certificate()) return {};
  if (auto problem = from.use_certificate(context); !problem.empty()) return problem;
  if (terms.verify)
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  if (config_->ca.empty() || !terms.trust_ca) return {};
  if (terms.verify) from.name_ca(context);
  return from.use_ca(context);
}

std::string TlsContexts::fill(const Credentials& from) const {
  const auto verify = config_ && config_->verify_incoming;
  // Without `names`: behind these every protocol is, some of them for who has a certificate only.
  const std::pair<ServerTls, Terms> kinds[] = {
      {ServerTls::Tagged, {.verify = verify}},
      {ServerTls::Native, {.verify = true, .alpn = &alpn_}},
      {ServerTls::Insecure, {.trust_ca = false}}};
  for (const auto& [kind, terms] : kinds) {
    auto& server = servers_[static_cast<std::size_t>(kind)];
    if (auto problem = fill_server(server, terms, from); !problem.empty()) return problem;
  }
  for (std::size_t i = 0; i < listeners_.size(); ++i) {
    if (!listeners_[i]) continue;
    const auto& [listener_verify, alpn, names_of] = *listeners_[i];
    listener_names_[i] = {names_, names_of};
    const Terms terms{
        .verify = listener_verify,
        .alpn = alpn.empty() ? nullptr : &alpn,
        .names = names_ != nullptr ? &listener_names_[i] : nullptr};
    if (auto problem = fill_server(listener_servers_[i], terms, from); !problem.empty())
      return problem;
  }
  for (const bool with_certificate : {false, true}) {
    if (auto problem = fill_client(with_certificate, from); !problem.empty()) return problem;
  }
  return {};
}

void TlsContexts::fill_without_certificate() const {
  std::call_once(filled_, [this] { (void)fill(Credentials{config_}); }); // no file, no problem
}

boost::system::result<std::shared_ptr<const TlsContexts>, std::string> TlsContexts::load(
    const TlsConfig* config,
    std::vector<std::string> alpn,
    Listeners listeners,
    const ServerNames* names) {
  const std::shared_ptr<TlsContexts> contexts{
      new TlsContexts{std::move(alpn), std::move(listeners), names}};
  if (config != nullptr) {
    for (const auto* file : {&config->ca, &config->certificate, &config->key}) {
      std::error_code later; // OpenSSL says what is missing; at a pipe it would wait for ever
      if (std::filesystem::is_other(*file, later)) return "tls: " + *file + " is no regular file";
    }
    std::string problem;
    contexts->config_ = *config;
    std::call_once(
        contexts->filled_, [&] { problem = contexts->fill(Credentials{contexts->config_}); });
    if (!problem.empty()) return problem;
  }
  return std::shared_ptr<const TlsContexts>{contexts};
}

std::shared_ptr<const TlsContexts>
TlsContexts::offering(std::vector<std::string> alpn, Listeners listeners) const {
  const std::shared_ptr<TlsContexts> next{
      new TlsContexts{std::move(alpn), std::move(listeners), names_}};
  next->config_ = config_;
  if (config_) std::call_once(next->filled_, [&] { (void)next->fill(Credentials{config_, this}); });
  return next;
}

bool TlsContexts::covers(const std::string& server_name) const {
  if (!has_certificate()) return false;
  X509* const own = SSL_CTX_get0_certificate(server(ServerTls::Tagged));
  return X509_check_host(own, server_name.c_str(), server_name.size(), 0, nullptr) == 1;
}

std::string TlsContexts::outdated(std::time_t now) const {
  if (!has_certificate()) return {}; // nor are contexts made to find that out
  const OwnChain chain{client(true), now};
  const auto certificates = chain.certificates();
  for (const X509* each : certificates) {
    const auto said = [&](const char* what, const ASN1_TIME* time) {
      const auto which =
          each == certificates.front()
              ? "tls.certificate: the certificate"
              : std::string{chain.is_trusted(each) ? "tls.ca" : "tls.certificate"} +
                    ": the certificate of the authority " + printed([&](BIO* text) {
                      X509_NAME_print_ex(text, X509_get_subject_name(each), 0, XN_FLAG_RFC2253);
                    });
      return which + what + printed([&](BIO* text) { ASN1_TIME_print(text, time); });
    };
    const auto* begins = X509_get0_notBefore(each);
    const auto* ends = X509_get0_notAfter(each);
    if (X509_cmp_time(ends, &now) < 0) return said(" ended on ", ends);
    if (X509_cmp_time(begins, &now) > 0) return said(" begins only on ", begins);
  }
  return {};
}

std::optional<std::time_t> TlsContexts::end(std::time_t now) const {
  if (!has_certificate()) return std::nullopt;
  const OwnChain chain{client(true), now};
  std::optional<std::time_t> first;
  for (const X509* each : chain.certificates()) {
    std::tm fields{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(each), &fields) != 1) continue;
    if (const auto end = ::timegm(&fields); !first || end < *first) first = end;
  }
  return first;
}

std::string TlsContexts::untrusted(std::time_t now) const {
  if (!has_certificate() || !config_->verify_outgoing) return {};
  // Servers dial each other with it too.
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const int error = OwnChain{client(true), now, purpose}.error();
    if (error == X509_V_OK) continue;
    return std::string{"tls.certificate: servers that trust tls.ca will refuse it: "} +
           X509_verify_cert_error_string(error) +
           (error == X509_V_ERR_INVALID_PURPOSE ? "; take one for serverAuth and clientAuth"
                                                : "; take a server's certificate of that "
                                                  "authority, with its intermediates behind it");
  }
  return {};
}

bool TlsContexts::trusts_all_of(const TlsContexts& other) const {
  if (!other.config_) return true;
  const auto now = authorities_of(client(false));
  return std::ranges::all_of(authorities_of(other.client(false)), [&](const X509* before) {
    return std::ranges::any_of(now, [&](const X509* each) {
      return EVP_PKEY_eq(X509_get0_pubkey(each), X509_get0_pubkey(before)) == 1;
    });
  });
}

std::vector<std::string> TlsContexts::names() const {
  std::vector<std::string> names;
  if (!has_certificate()) return names;
  const X509* const own = SSL_CTX_get0_certificate(server(ServerTls::Tagged));
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> all{
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(own, NID_subject_alt_name, nullptr, nullptr)),
      &GENERAL_NAMES_free};
  for (int at = 0; at < sk_GENERAL_NAME_num(all.get()); ++at) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(all.get(), at);
    if (name->type != GEN_DNS) continue;
    names.emplace_back(
        reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
        static_cast<std::size_t>(ASN1_STRING_length(name->d.dNSName)));
  }
  return names;
}

ssl_ctx_st* TlsContexts::server(ServerTls kind) const {
  fill_without_certificate();
  return servers_[static_cast<std::size_t>(kind)].get();
}

ssl_ctx_st* TlsContexts::listener(std::size_t number) const {
  fill_without_certificate();
  return listener_servers_[number].get();
}

ssl_ctx_st* TlsContexts::client(bool use_certificate) const {
  fill_without_certificate();
  return clients_[use_certificate ? 1 : 0].get();
}

std::string TlsContexts::fill_client(bool use_certificate, const Credentials& from) const {
  auto& slot = clients_[use_certificate ? 1 : 0];
  slot.reset(new_context(TLS_client_method()));
  SSL_CTX_set_verify(slot.get(), SSL_VERIFY_PEER, nullptr);
  if (config_ && !config_->ca.empty()) {
    if (auto problem = from.use_ca(slot.get()); !problem.empty()) return problem;
  }
  return use_certificate && has_certificate() ? from.use_certificate(slot.get()) : std::string{};
}

TlsContexts::Context
TlsContexts::new_client(std::string_view trust_roots, bool use_certificate) const {
  Context context{new_context(TLS_client_method())};
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  const std::unique_ptr<BIO, decltype(&BIO_free)> pem{
      BIO_new_mem_buf(trust_roots.data(), static_cast<int>(trust_roots.size())), &BIO_free};
  int count = 0;
  while (X509* certificate = PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr)) {
    count += X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()), certificate);
    X509_free(certificate);
  }
  ERR_clear_error(); // the end of the text is reported as an error
  if (count == 0) return {};
  if (use_certificate && has_certificate())
    static_cast<void>(Credentials{config_, this}.use_certificate(context.get()));
  return context;
}

} // namespace switchyard::host
