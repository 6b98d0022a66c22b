#include <proto/gojson/base64.hpp>
#include <proto/gojson/members.hpp>
#include <proto/peerstream/token.hpp>
#include <proto/settings/address.hpp>
#include <proto/x509/certificate.hpp>

#include <boost/json.hpp>

#include <algorithm>
#include <string>

namespace switchyard::peerstream {
namespace {

namespace json = boost::json;
using gojson::Members;

json::value list(const std::vector<std::string>& texts) {
  if (texts.empty()) return nullptr;
  return json::array(texts.begin(), texts.end());
}

/// What keeps it from being dialled with; empty if nothing does.
std::string problem_of(const Token& token) {
  if (!std::ranges::all_of(token.roots, x509::is_certificate))
    return "peering token CA value is invalid";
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

std::string encode_token(const Token& token) {
  json::value locality = nullptr;
  if (token.remote.has_locality()) {
    locality = {
        {"Region", token.remote.locality().region()}, {"Zone", token.remote.locality().zone()}};
  }
  return gojson::encode_base64(json::serialize(json::object{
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
  const auto bytes = gojson::decode_base64(text);
  if (!bytes) return TokenProblem{"peering token is no base64: illegal base64 data"};
  json::error_code error;
  const auto value = json::parse(*bytes, error);
  if (error) return TokenProblem{"peering token is no JSON: " + error.message()};
  if (!value.is_object()) return TokenProblem{"peering token is no JSON object"};

  Token token;
  Members members{value.get_object()};
  token.roots = members.texts("CA");
  token.manual_addresses = members.texts("ManualServerAddresses");
  token.addresses = members.texts("ServerAddresses");
  token.server_name = members.text("ServerName");
  token.peer_id = members.text("PeerID");
  token.secret = members.text("EstablishmentSecret");
  members.object("Remote", [&](Members& remote) {
    token.remote.set_partition(remote.text("Partition"));
    token.remote.set_datacenter(remote.text("Datacenter"));
    remote.object("Locality", [&](Members& locality) {
      token.remote.mutable_locality()->set_region(locality.text("Region"));
      token.remote.mutable_locality()->set_zone(locality.text("Zone"));
    });
  });
  if (!members.wrong().empty())
    return TokenProblem{"peering token " + std::string{members.wrong()} + " is of another type"};
  if (auto problem = problem_of(token); !problem.empty()) return TokenProblem{std::move(problem)};
  return token;
}

} // namespace switchyard::peerstream
