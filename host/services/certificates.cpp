#include <switchyard/version.h>

#include <host/services/certificates.hpp>
#include <host/services/failure.hpp>
#include <host/services/instance_services.hpp>
#include <host/tls/server_names.hpp>

#include <memory>
#include <string>
#include <string_view>

namespace switchyard::host {
namespace {

std::string_view view(sy_string text) {
  return text.size == 0 ? std::string_view{} : std::string_view{text.data, text.size};
}

sy_status too_late(sy_error* error) noexcept {
  return fail(error, SY_CANCELLED, "the plugin has stopped");
}

sy_status
install_for(InstanceServices& owner, const sy_tls_identity& identity, sy_error* error) noexcept {
  if (!SY_HAS(&identity, sy_tls_identity, client_roots) ||
      identity.clients > SY_TLS_CLIENTS_REQUIRED) {
    return fail(error, SY_INVALID, "an identity that is none of this ABI");
  }
  const auto name = view(identity.server_name);
  if (!ServerNames::valid(name)) {
    return fail(error, SY_INVALID, "'" + std::string{name} + "' is no server name in lower case");
  }
  auto read = TlsIdentity::read(
      view(identity.certificate),
      view(identity.key),
      view(identity.client_roots),
      static_cast<TlsIdentity::Clients>(identity.clients));
  if (!read) return fail(error, SY_INVALID, read.error());
  const ServerNames::Owner named{
      &owner, owner.plugin, [&owner] { return owner.serves && !owner.draining; }};
  const auto problem = owner.shared.server_names->install(named, name, *std::move(read));
  if (owner.phase == ServicePhase::Stopped) { // it has been given up meanwhile
    owner.shared.server_names->remove(&owner, name);
    return too_late(error);
  }
  return problem.empty() ? SY_OK : fail(error, SY_EXISTS, problem);
}

sy_status install(
    const sy_host* host,
    const sy_tls_identity* identity,
    sy_tls_certificate** certificate,
    sy_error* error) noexcept {
  auto& owner = InstanceServices::of(host);
  if (owner.phase == ServicePhase::Stopped) return too_late(error);
  for (const auto& installed : owner.certificates) { // else removing one would remove both
    if (installed->name == view(identity->server_name))
      return fail(error, SY_EXISTS, installed->name + " is installed already: use replace");
  }
  const auto status = install_for(owner, *identity, error);
  if (status != SY_OK) return status;
  std::shared_ptr<sy_tls_certificate> made{
      new sy_tls_certificate{owner, std::string{view(identity->server_name)}}};
  *certificate = made.get();
  owner.certificates.push_back(std::move(made));
  return SY_OK;
}

sy_status replace(
    sy_tls_certificate* certificate, const sy_tls_identity* identity, sy_error* error) noexcept {
  if (certificate->owner.phase == ServicePhase::Stopped) return too_late(error);
  if (view(identity->server_name) != certificate->name) {
    return fail(error, SY_INVALID, "another name than " + certificate->name);
  }
  return install_for(certificate->owner, *identity, error);
}

void remove(sy_tls_certificate* certificate) noexcept {
  auto& owner = certificate->owner;
  owner.shared.server_names->remove(&owner, certificate->name);
  std::erase_if(
      owner.certificates, [&](const auto& installed) { return installed.get() == certificate; });
}

constexpr sy_tls kTable{
    .struct_size = sizeof(sy_tls),
    .reserved = 0,
    .install = install,
    .replace = replace,
    .remove = remove};

} // namespace

const sy_tls& certificates_table() noexcept {
  return kTable;
}

} // namespace switchyard::host
