#include <proto/raftwire/limits.hpp>
#include <proto/snapshot/meta.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <openssl/evp.h>

namespace switchyard::snapshot {
namespace {

namespace json = boost::json;

/// Reads members of one object, remembering the first that is of the wrong type.
class Members {
public:
  explicit Members(const json::object& object) : object_{object} {}

  std::uint64_t number(std::string_view name) {
    const auto* value = find(name);
    if (value == nullptr) return 0;
    if (const auto* number = value->if_uint64()) return *number;
    if (const auto* number = value->if_int64(); number != nullptr && *number >= 0) {
      return static_cast<std::uint64_t>(*number);
    }
    refuse(name);
    return 0;
  }

  std::string text(std::string_view name) {
    const auto* value = find(name);
    if (value == nullptr) return {};
    if (const auto* text = value->if_string()) return std::string{*text};
    refuse(name);
    return {};
  }

  const json::object* object(std::string_view name) {
    const auto* value = find(name);
    if (value == nullptr) return nullptr;
    if (!value->is_object()) refuse(name);
    return value->if_object();
  }

  const json::array* array(std::string_view name) {
    const auto* value = find(name);
    if (value == nullptr) return nullptr;
    if (!value->is_array()) refuse(name);
    return value->if_array();
  }

  void refuse(std::string_view name) {
    if (wrong_.empty()) wrong_ = name;
  }

  [[nodiscard]] std::string_view wrong() const { return wrong_; }

private:
  /// Null for a member that is not there or null.
  const json::value* find(std::string_view name) const {
    const auto* value = object_.if_contains(name);
    return value == nullptr || value->is_null() ? nullptr : value;
  }

  const json::object& object_;
  std::string_view wrong_;
};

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

/// Go's JSON has bytes in base64.
std::string base64(const std::string& bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0'); // a zero behind it
  const auto size = EVP_EncodeBlock(
      reinterpret_cast<unsigned char*>(text.data()),
      reinterpret_cast<const unsigned char*>(bytes.data()),
      static_cast<int>(bytes.size()));
  text.resize(static_cast<std::size_t>(size));
  return text;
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
  if (const auto* configuration = members.object("Configuration")) {
    Members inside{*configuration};
    if (const auto* servers = inside.array("Servers")) {
      if (servers->size() > raftwire::kServersMax)
        return Problem{"more than " + std::to_string(raftwire::kServersMax) + " servers"};
      for (const auto& each : *servers) {
        auto server = decode_server(each);
        if (!server) return server.error();
        meta.configuration.servers.push_back(std::move(*server));
      }
    }
    if (!inside.wrong().empty()) return wrong_member(inside.wrong());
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
      {"Peers", base64(raftwire::encode_peers(meta.configuration))},
      {"Configuration", json::object{{"Servers", std::move(servers)}}},
      {"ConfigurationIndex", meta.configuration_index},
      {"Size", meta.size}};
  return json::serialize(object) + '\n';
}

} // namespace switchyard::snapshot
