#include <plugins/peering/identity.hpp>
#include <plugins/peering/uuid.hpp>

#include <utility>

namespace switchyard::peering {
namespace {

constexpr std::string_view kScheme = "spiffe://";
constexpr int kAuthorityDays = 3650;
constexpr int kCertificateDays = 3; // as Consul's
constexpr std::time_t kRenewalSeconds = 24 * 60 * 60;
constexpr std::string_view kProvider = "peering";

} // namespace

std::string Authority::outdated() const {
  if (x509::valid_at(root.certificate, std::time(nullptr))) return {};
  return "the certificate authority of this cluster has ended or not begun (it ends on " +
         x509::end_of(root.certificate) + "): set the clock right" +
         (own ? ", or delete every peering, after which a new one is made" : "");
}

std::optional<Authority> authority_of(const Server& server) {
  const auto state = server.records().authority();
  if (!state) return std::nullopt;
  const auto uri = x509::uri_of(state->root_cert);
  if (!uri.starts_with(kScheme)) return std::nullopt;
  return Authority{
      {state->root_cert, state->private_key}, uri.substr(kScheme.size()), state->id == kProvider};
}

void Identity::look() {
  if (!server_.config().tls) return;
  look_again();
  const auto authority = authority_of(server_);
  const auto outdated = authority ? authority->outdated() : "";
  if (authority && outdated.empty()) {
    complained_ = false;
    const auto age = std::time(nullptr) - issued_;
    if (authority->root.certificate != root_ || age < 0 || age >= kRenewalSeconds) show(*authority);
  } else if (authority && (!authority->own || !server_.records().peerings().empty())) {
    if (!std::exchange(complained_, true)) server_.host().log(SY_LOG_ERROR, outdated);
  } else if (server_.leads() && !server_.leaves() && !founding_) {
    founding_ = true;
    server_.background().start(found());
  }
}

void Identity::look_again() {
  if (std::exchange(alarmed_, true)) return;
  server_.worker().at(Workers::Clock::now() + std::chrono::minutes{1}, [this] {
    alarmed_ = false;
    server_.look([this] { look(); });
  });
}

Task<> Identity::found() {
  const auto uri = std::string{kScheme} + make_uuid() + ".consul";
  const auto made = x509::make_authority(std::time(nullptr), kAuthorityDays, uri);
  founding_ = made.has_value();
  if (!made) throw Failure{SY_INTERNAL, made.error().text};
  std::vector<consul::CARequest> requests(1);
  auto& request = requests.front();
  request.op = "set-provider-state";
  request.datacenter = server_.config().datacenter;
  request.provider_state.id = kProvider;
  request.provider_state.private_key = made->key;
  request.provider_state.root_cert = made->certificate;
  const auto outcome = co_await server_.propose(CommandType::ConnectCA, requests);
  founding_ = false;
  if (!outcome)
    server_.host().log(SY_LOG_ERROR, "no certificate authority is made why=" + outcome.error);
}

void Identity::show(const Authority& authority) {
  const auto name = authority.server_name(server_.config().datacenter);
  const auto uri = std::string{kScheme} + authority.trust_domain + "/agent/server/dc/" +
                   server_.config().datacenter;
  const auto now = std::time(nullptr);
  const auto made = x509::make_certificate(
      authority.root, {name, {name}, {}, true, {uri}}, now, kCertificateDays);
  if (!made) throw Failure{SY_INTERNAL, made.error().text};
  if (shown_ && authority.root.certificate == root_) {
    shown_->replace(made->certificate, made->key);
  } else {
    shown_.reset(); // of a name that nobody asks for any more
    shown_ =
        std::make_unique<ServerCertificate>(server_.host(), name, made->certificate, made->key);
  }
  root_ = authority.root.certificate;
  issued_ = now;
}

} // namespace switchyard::peering
