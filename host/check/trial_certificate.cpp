#include <host/check/trial_certificate.hpp>
#include <host/file/new_file.hpp>
#include <host/tls/contexts.hpp>
#include <proto/x509/certificate.hpp>

#include <ctime>

namespace switchyard::host {

TlsConfig trial_certificate(const std::string& directory) {
  TlsConfig files;
  files.ca = directory + "/ca.pem";
  files.certificate = directory + "/server.pem";
  files.key = directory + "/server-key.pem";
  return files;
}

boost::system::result<std::shared_ptr<const TlsContexts>, std::string>
make_trial_certificate(const std::string& directory) {
  constexpr int kDays = 1;
  const auto now = std::time(nullptr);
  const auto authority = x509::make_authority(now, kDays);
  if (!authority) return authority.error().text;
  const auto own =
      x509::make_certificate(*authority, {"localhost", {"localhost"}, {}, true}, now, kDays);
  if (!own) return own.error().text;

  const auto tls = trial_certificate(directory);
  const FileToWrite files[] = {
      {tls.ca, authority->certificate, 0600},
      {tls.certificate, own->certificate, 0600},
      {tls.key, own->key, 0600}};
  if (const auto written = write_files(files, Existing::Keep); !written)
    return written.error().path + " cannot be written: " + written.error().error.message();
  return TlsContexts::load(&tls, {});
}

} // namespace switchyard::host
