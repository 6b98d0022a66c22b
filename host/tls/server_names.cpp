#include <host/tls/extensions.hpp>
#include <host/tls/server_names.hpp>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <cctype>
#include <utility>

namespace switchyard::host {
namespace {

template <auto Free>
struct Freed {
  template <class Type>
  void operator()(Type* object) const noexcept {
    Free(object);
  }
};

using Bio = std::unique_ptr<BIO, Freed<BIO_free>>;
using Certificate = std::unique_ptr<X509, Freed<X509_free>>;

Bio open(std::string_view pem) {
  return Bio{BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
}

/// None when one of them is damaged.
std::vector<Certificate> read_certificates(std::string_view pem) {
  std::vector<Certificate> certificates;
  const auto text = open(pem);
  while (Certificate next{PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)}) {
    decode_extensions(next.get());
    certificates.push_back(std::move(next));
  }
  // The end of the text is reported as an error too.
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) certificates.clear();
  ERR_clear_error();
  return certificates;
}

int no_password(char*, int, int, void*) {
  return -1;
}

} // namespace

struct TlsIdentity::Parts {
  std::vector<Certificate> certificates; ///< the server's first
  std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>> key;
  std::unique_ptr<X509_STORE, Freed<X509_STORE_free>> roots;
  std::unique_ptr<STACK_OF(X509_NAME), decltype([](STACK_OF(X509_NAME) * names) {
                    sk_X509_NAME_pop_free(names, X509_NAME_free);
                  })>
      signers{sk_X509_NAME_new_null()}; ///< whose certificates clients are asked for
  int verify = SSL_VERIFY_NONE;
};

TlsIdentity::TlsIdentity(std::unique_ptr<Parts> parts) : parts_{std::move(parts)} {}

TlsIdentity::~TlsIdentity() = default;

boost::system::result<std::shared_ptr<const TlsIdentity>, std::string> TlsIdentity::read(
    std::string_view certificate, std::string_view key, std::string_view roots, Clients clients) {
  auto parts = std::make_unique<Parts>();
  parts->certificates = read_certificates(certificate);
  if (parts->certificates.empty()) return "the certificate is no PEM";
  parts->key.reset(PEM_read_bio_PrivateKey(open(key).get(), nullptr, &no_password, nullptr));
  ERR_clear_error();
  if (!parts->key) return "the key is no PEM without a password";
  if (X509_check_private_key(parts->certificates.front().get(), parts->key.get()) != 1) {
    ERR_clear_error();
    return "the key is that of another certificate";
  }
  if (clients != Clients::Any) {
    parts->verify = SSL_VERIFY_PEER;
    if (clients == Clients::Required) parts->verify |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    parts->roots.reset(X509_STORE_new());
    const auto signers = read_certificates(roots);
    if (signers.empty()) return "who signs clients is no PEM";
    for (const auto& signer : signers) {
      X509_STORE_add_cert(parts->roots.get(), signer.get());
      sk_X509_NAME_push(parts->signers.get(), X509_NAME_dup(X509_get_subject_name(signer.get())));
    }
  }
  const std::shared_ptr<const TlsIdentity> identity{new TlsIdentity{std::move(parts)}};
  // OpenSSL judges the strength of keys and signatures only when they are put to use.
  const std::unique_ptr<SSL_CTX, Freed<SSL_CTX_free>> context{SSL_CTX_new(TLS_server_method())};
  const std::unique_ptr<SSL, Freed<SSL_free>> connection{SSL_new(context.get())};
  if (connection && identity->use(connection.get())) return identity;
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return "the certificate cannot be used: " + std::string{reason != nullptr ? reason : "no memory"};
}

bool TlsIdentity::use(ssl_st* connection) const {
  const std::unique_ptr<STACK_OF(X509), decltype([](STACK_OF(X509) * chain) {
                          sk_X509_free(chain);
                        })>
      chain{sk_X509_new_null()};
  for (std::size_t at = 1; at < parts_->certificates.size(); ++at)
    sk_X509_push(chain.get(), parts_->certificates[at].get());
  SSL_set_verify(connection, parts_->verify, nullptr);
  if (parts_->roots) {
    SSL_set1_verify_cert_store(connection, parts_->roots.get());
    SSL_set_client_CA_list(connection, SSL_dup_CA_list(parts_->signers.get()));
  }
  SSL_certs_clear(connection); // those of [tls], of which one may be of another kind of key
  return SSL_use_cert_and_key(
             connection, parts_->certificates.front().get(), parts_->key.get(), chain.get(), 1) ==
         1;
}

bool ServerNames::valid(std::string_view name) {
  if (name.starts_with("*.")) name.remove_prefix(2);
  if (name.empty() || name.size() > 253 || name.front() == '.' || name.back() == '.') return false;
  return name.find("..") == std::string_view::npos && std::ranges::all_of(name, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.' ||
                  c == '_';
         });
}

void ServerNames::reserve(std::function<bool(const std::string&)> taken) {
  const std::lock_guard lock{mutex_};
  taken_ = std::move(taken);
}

std::string ServerNames::install(const Owner& owner, std::string_view name, Shared identity) {
  const std::lock_guard lock{mutex_};
  if (taken_ && taken_(std::string{name})) {
    return "the name " + std::string{name} + " is in the certificate of [tls]";
  }
  for (auto& installed : installed_) {
    if (installed.name != name) continue;
    if (installed.owner.plugin != owner.plugin) {
      return "the name " + std::string{name} + " is that of the plugin " + installed.owner.plugin;
    }
    if (installed.owner.id != owner.id) continue;
    installed.identity = std::move(identity);
    return {};
  }
  installed_.push_back({owner, std::string{name}, std::move(identity)});
  return {};
}

void ServerNames::remove(const void* owner, std::string_view name) {
  const std::lock_guard lock{mutex_};
  std::erase_if(
      installed_, [&](const auto& each) { return each.owner.id == owner && each.name == name; });
}

void ServerNames::remove_all(const void* owner) {
  const std::lock_guard lock{mutex_};
  std::erase_if(installed_, [&](const auto& each) { return each.owner.id == owner; });
}

ServerNames::Shared ServerNames::find(std::string_view name, const Plugins& plugins) const {
  std::string folded{name};
  std::ranges::transform(folded, folded.begin(), [](unsigned char c) { return std::tolower(c); });
  const std::lock_guard lock{mutex_};
  if (installed_.empty()) return nullptr;
  auto found = find_as(folded, plugins);
  if (const auto dot = folded.find('.'); !found && dot != std::string::npos)
    found = find_as("*" + folded.substr(dot), plugins);
  return found && taken_ && taken_(folded) ? nullptr : found;
}

ServerNames::Shared ServerNames::find_as(std::string_view name, const Plugins& plugins) const {
  for (auto at = installed_.rbegin(); at != installed_.rend(); ++at) {
    if (at->name != name || !at->owner.serves()) continue;
    if (!plugins || std::ranges::count(*plugins, at->owner.plugin) != 0) return at->identity;
  }
  return nullptr;
}

std::map<std::string, std::string> ServerNames::all() const {
  const std::lock_guard lock{mutex_};
  std::map<std::string, std::string> names;
  for (const auto& each : installed_)
    names.emplace(each.name, each.owner.plugin);
  return names;
}

} // namespace switchyard::host
