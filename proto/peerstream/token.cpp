#include <proto/peerstream/token.hpp>
#include <proto/settings/address.hpp>

#include <boost/json.hpp>
#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace switchyard::peerstream {
namespace {

namespace json = boost::json;

constexpr std::string_view kAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

std::string encode_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0'); // a zero behind it
  const auto size = EVP_EncodeBlock(
      reinterpret_cast<unsigned char*>(text.data()),
      reinterpret_cast<const unsigned char*>(bytes.data()),
      static_cast<int>(bytes.size()));
  text.resize(static_cast<std::size_t>(size));
  return text;
}

/// Padded, as Go reads it: ends of lines are passed over.
std::optional<std::string> decode_base64(std::string_view text) {
  std::string bytes;
  std::uint32_t bits = 0;
  std::size_t digits = 0;
  std::size_t padding = 0;
  for (const char c : text) {
    if (c == '\n' || c == '\r') continue;
    const auto value = kAlphabet.find(c);
    if (c == '=') {
      if (digits % 4 < 2 || ++padding > 2) return std::nullopt;
    } else if (value == kAlphabet.npos || padding != 0) {
      return std::nullopt;
    }
    bits = bits << 6U | static_cast<std::uint32_t>(c == '=' ? 0 : value);
    if (++digits % 4 != 0) continue;
    for (const auto shift : {16U, 8U, 0U})
      bytes.push_back(static_cast<char>(bits >> shift & 0xffU));
  }
  if (digits % 4 != 0) return std::nullopt;
  bytes.resize(bytes.size() - padding);
  return bytes;
}

/// The members of a JSON object, read as Go would: what is missing or null stays as it is.
class Members {
public:
  explicit Members(const json::object& object) : object_{object} {}

  void read(std::string_view key, std::string& into) {
    if (const auto* value = find(key)) {
      const auto* text = value->if_string();
      if (text == nullptr) return refuse(key);
      into = std::string_view{*text};
    }
  }

  void read(std::string_view key, std::vector<std::string>& into) {
    const auto* value = find(key);
    if (value == nullptr) return;
    if (!value->is_array()) return refuse(key);
    for (const auto& element : value->get_array()) {
      if (!element.is_string()) return refuse(key);
      into.emplace_back(std::string_view{element.get_string()});
    }
  }

  template <class Read>
  void object(std::string_view key, Read read) {
    const auto* value = find(key);
    if (value == nullptr) return;
    if (!value->is_object()) return refuse(key);
    Members members{value->get_object()};
    read(members);
    if (problem_.empty()) problem_ = members.problem_;
  }

  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }

private:
  [[nodiscard]] const json::value* find(std::string_view key) const {
    const auto* value = object_.if_contains(key);
    return value == nullptr || value->is_null() ? nullptr : value;
  }

  void refuse(std::string_view key) {
    if (problem_.empty()) problem_ = "peering token " + std::string{key} + " is of another type";
  }

  const json::object& object_;
  std::string problem_;
};

json::value list(const std::vector<std::string>& texts) {
  if (texts.empty()) return nullptr;
  return json::array(texts.begin(), texts.end());
}

/// What keeps it from being dialled with; empty if nothing does.
std::string problem_of(const Token& token) {
  if (!std::ranges::all_of(token.roots, is_certificate)) return "peering token CA value is invalid";
  if (token.addresses.empty() && token.manual_addresses.empty())
    return "peering token server addresses value is empty";
  for (const auto* addresses : {&token.manual_addresses, &token.addresses})
    for (const auto& address : *addresses)
      if (!settings::is_address(address)) return address + " is not a valid peering server address";
  if (!token.roots.empty() && token.server_name.empty())
    return "peering token server name value is empty";
  if (token.peer_id.empty()) return "peering token peer ID value is empty";
  return {};
}

} // namespace

bool is_certificate(const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> bio{
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free};
  std::string password; // given, so that nobody is asked for one
  const std::unique_ptr<X509, decltype(&X509_free)> certificate{
      PEM_read_bio_X509(bio.get(), nullptr, nullptr, password.data()), &X509_free};
  return certificate != nullptr;
}

std::string encode_token(const Token& token) {
  json::value locality = nullptr;
  if (token.remote.has_locality()) {
    locality = {
        {"Region", token.remote.locality().region()}, {"Zone", token.remote.locality().zone()}};
  }
  return encode_base64(json::serialize(json::object{
      {"CA", list(token.roots)},
      {"ManualServerAddresses", list(token.manual_addresses)},
      {"ServerAddresses", list(token.addresses)},
      {"ServerName", token.server_name},
      {"PeerID", token.peer_id},
      {"EstablishmentSecret", token.secret},
      {"Remote",
       {{"Partition", token.remote.partition()},
        {"Datacenter", token.remote.datacenter()},
        {"Locality", std::move(locality)}}}}));
}

boost::system::result<Token, TokenProblem> decode_token(std::string_view text) {
  const auto bytes = decode_base64(text);
  if (!bytes) return TokenProblem{"peering token is no base64: illegal base64 data"};
  json::error_code error;
  const auto value = json::parse(*bytes, error);
  if (error) return TokenProblem{"peering token is no JSON: " + error.message()};
  if (!value.is_object()) return TokenProblem{"peering token is no JSON object"};

  Token token;
  Members members{value.get_object()};
  members.read("CA", token.roots);
  members.read("ManualServerAddresses", token.manual_addresses);
  members.read("ServerAddresses", token.addresses);
  members.read("ServerName", token.server_name);
  members.read("PeerID", token.peer_id);
  members.read("EstablishmentSecret", token.secret);
  members.object("Remote", [&](Members& remote) {
    remote.read("Partition", *token.remote.mutable_partition());
    remote.read("Datacenter", *token.remote.mutable_datacenter());
    remote.object("Locality", [&](Members& locality) {
      locality.read("Region", *token.remote.mutable_locality()->mutable_region());
      locality.read("Zone", *token.remote.mutable_locality()->mutable_zone());
    });
  });
  if (!members.problem().empty()) return TokenProblem{members.problem()};
  if (auto problem = problem_of(token); !problem.empty()) return TokenProblem{std::move(problem)};
  return token;
}

} // namespace switchyard::peerstream
