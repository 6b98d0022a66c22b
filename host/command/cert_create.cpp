#include "report.hpp"

#include <host/file/new_file.hpp>
#include <host/file/read_file.hpp>
#include <proto/x509/certificate.hpp>

#include <boost/algorithm/string/predicate.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <optional>
#include <unistd.h>
#include <utility>

namespace switchyard::host {
namespace {

using namespace x509;

constexpr int kAuthorityDays = 3650;
constexpr std::size_t kLabelMax = 63; // source: RFC 1035 §2.3.4

using Written = std::vector<std::string>;

bool exists(const std::string& path) {
  return access(path.c_str(), F_OK) == 0;
}

OrFailure<Certificate> read_pair(const std::string& path) {
  Certificate pair;
  for (auto& [file, text] :
       {std::pair{path + ".pem", &pair.certificate}, {path + "-key.pem", &pair.key}}) {
    auto read = read_file(file);
    if (!read) return CertificateFailure{file + " cannot be read: " + read.error().message()};
    *text = *std::move(read);
  }
  return pair;
}

/// Letters, digits and hyphens in labels of 1 to 63; and '_', as Consul's datacenters may have.
bool is_dns_name(const std::string& name) {
  std::size_t label = 0;
  for (const char c : name + ".") {
    if (c == '.' ? (label == 0 || label > kLabelMax)
                 : (std::isalnum(static_cast<unsigned char>(c)) == 0 && c != '-' && c != '_')) {
      return false;
    }
    label = c == '.' ? 0 : label + 1;
  }
  return name.size() < 200;
}

std::string host_name() {
  char name[256] = {};
  gethostname(name, sizeof name - 1);
  const std::string whole = name;
  const auto label = whole.substr(0, whole.find('.'));
  return is_dns_name(label) ? label : "node";
}

/// Writes `path`.pem and `path`-key.pem, the key first: a certificate never stands there without.
OrFailure<void>
write_pair(const std::string& path, const Certificate& pair, Existing existing, Written& written) {
  const FileToWrite files[] = {
      {path + "-key.pem", pair.key, 0600}, {path + ".pem", pair.certificate, 0644}};
  if (const auto done = write_files(files, existing); !done) {
    const auto& [file, error] = done.error();
    return CertificateFailure{"cannot write " + file + ": " + error.message()};
  }
  for (const auto& file : files)
    written.push_back(file.path);
  return {};
}

/// The authority of the directory, made if there is none.
OrFailure<Certificate> authority_in(const std::string& dir, std::time_t now, Written& written) {
  const auto path = dir + "/ca";
  const auto certificate = exists(path + ".pem");
  const auto key = exists(path + "-key.pem");
  if (certificate != key) {
    return CertificateFailure{
        path + (certificate ? "-key.pem" : ".pem") +
        " is missing beside the other half of the authority; put it back, or take another --dir"};
  }
  if (certificate) return read_pair(path);

  auto made = make_authority(now, kAuthorityDays);
  if (!made) return made;
  if (auto done = write_pair(path, *made, Existing::Keep, written); !done) return done.error();
  return made;
}

/// What is wrong with the order; empty when nothing is.
std::string refuse(const CertificateOrder& order, const std::string& path) {
  for (const auto& [option, name] :
       {std::pair{"--node", &order.node},
        {"--dc", &order.dc},
        {"--domain", &order.domain},
        {"--client", &order.client}}) {
    if (!name->empty() && !is_dns_name(*name)) {
      return std::string{option} + " takes letters, digits, '-', '_' and '.', not \"" + *name +
             "\"";
    }
  }
  if (order.client == "ca" || order.client == "server") {
    return "--client " + order.client + " would take the place of " + order.client + ".pem";
  }
  if (boost::istarts_with(order.client, "server."))
    return "--client " + order.client + " would pass for a server, which may vote and write";
  if (order.client.ends_with("-key"))
    return "--client " + order.client + " would take the place of a key";
  for (const auto& file : {path + ".pem", path + "-key.pem"}) {
    if (exists(file) && !order.force) return file + " is already there; --force replaces it";
  }
  const auto before = read_file(path + ".pem");
  if (!order.client.empty() || !before || !is_certificate(*before)) return {};
  const auto name = server_subject({}, order.dc, order.domain).common_name;
  if (!is_for(*before, name)) {
    return path + ".pem is not for " + name +
           ": say the --dc and --domain that it was made with, or remove it first";
  }
  if (const auto own = host_name() + '.' + name; order.node.empty() && !is_for(*before, own))
    return path + ".pem is not for " + own + ": say the --node that the next is to be for";
  return {};
}

OrFailure<Certificate> create(const CertificateOrder& order, Written& written) {
  const auto path = order.dir + "/" + (order.client.empty() ? "server" : order.client);
  if (auto refusal = refuse(order, path); !refusal.empty()) return CertificateFailure{refusal};
  // Whatever the umask: the server's user has to get at the files, which have modes of their own.
  if (mkdir(order.dir.c_str(), 0755) == 0) {
    chmod(order.dir.c_str(), 0755);
  } else if (const auto error = errno; error != EEXIST) {
    return CertificateFailure{order.dir + " cannot be made: " + std::strerror(error)};
  }

  const auto now = std::time(nullptr);
  const auto authority = authority_in(order.dir, now, written);
  if (!authority) return authority.error();
  const auto subject =
      order.client.empty()
          ? server_subject(order.node.empty() ? host_name() : order.node, order.dc, order.domain)
          : CertificateSubject{order.client, {order.client}, {}, false};
  auto made = make_certificate(*authority, subject, now, order.days);
  if (!made) return CertificateFailure{order.dir + "/ca.pem: " + made.error().text};
  const auto existing = order.force ? Existing::Replace : Existing::Keep;
  if (auto done = write_pair(path, *made, existing, written); !done) return done.error();
  return made;
}

} // namespace

ExitCode cert_create(const CertificateOrder& order) {
  Written written;
  const auto made = create(order, written);
  if (!made) return report(order.output, kFailed, made.error().text);

  const auto end = end_of(made->certificate);
  if (order.output == Output::Json) {
    boost::json::array files;
    for (const auto& file : written)
      files.emplace_back(file);
    print(boost::json::object{{"files", std::move(files)}, {"valid_until", end}});
    return kDone;
  }
  for (const auto& file : written)
    print("wrote " + file + "\n");
  print("valid until " + end + "\n");
  return kDone;
}

} // namespace switchyard::host
