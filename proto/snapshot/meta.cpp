#include <proto/gojson/base64.hpp>
#include <proto/gojson/members.hpp>
#include <proto/raftwire/limits.hpp>
#include <proto/snapshot/meta.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace switchyard::snapshot {
namespace {

namespace json = boost::json;
using gojson::Members;

Problem wrong_member(std::string_view name) {
  return {"member \"" + std::string{name} + "\" is of a wrong type"};
}

Result<raftwire::Server> decode_server(const json::value& value) {
  if (!value.is_object()) return wrong_member("Servers");
  Members members{value.get_object()};
  const auto suffrage = members.number("Suffrage");
  if (suffrage > static_cast<std::uint64_t>(raftwire::Suffrage::Staging)) {
    members.refuse("Suffrage");
  }
  raftwire::Server server{
      static_cast<raftwire::Suffrage>(suffrage), members.text("ID"), members.text("Address")};
  if (!members.wrong().empty()) return wrong_member(members.wrong());
  return server;
}

} // namespace

Result<Meta> decode_meta(std::string_view text) {
  boost::system::error_code error;
  const auto value = json::parse({text.data(), text.size()}, error);
  if (error) return Problem{error.message()};
  if (!value.is_object()) return Problem{"no JSON object"};
  Members members{value.get_object()};
  Meta meta{
      .version = members.number("Version"),
      .id = members.text("ID"),
      .index = members.number("Index"),
      .term = members.number("Term"),
      .configuration = {},
      .configuration_index = members.number("ConfigurationIndex"),
      .size = members.number("Size")};
  const json::array* servers = nullptr;
  members.object("Configuration", [&](Members& inside) { servers = inside.array("Servers"); });
  if (servers != nullptr) {
    if (servers->size() > raftwire::kServersMax)
      return Problem{"more than " + std::to_string(raftwire::kServersMax) + " servers"};
    for (const auto& each : *servers) {
      auto server = decode_server(each);
      if (!server) return server.error();
      meta.configuration.servers.push_back(std::move(*server));
    }
  }
  if (!members.wrong().empty()) return wrong_member(members.wrong());
  return meta;
}

std::string encode_meta(const Meta& meta) {
  json::array servers;
  for (const auto& server : meta.configuration.servers) {
    servers.push_back(json::object{
        {"Suffrage", static_cast<std::uint64_t>(server.suffrage)},
        {"ID", server.id},
        {"Address", server.address}});
  }
  const json::object object{
      {"Version", meta.version},
      {"ID", meta.id},
      {"Index", meta.index},
      {"Term", meta.term},
      {"Peers", gojson::encode_base64(raftwire::encode_peers(meta.configuration))},
      {"Configuration", json::object{{"Servers", std::move(servers)}}},
      {"ConfigurationIndex", meta.configuration_index},
      {"Size", meta.size}};
  return json::serialize(object) + '\n';
}

} // namespace switchyard::snapshot
