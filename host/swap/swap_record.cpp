#include <host/swap/swap_record.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <utility>

namespace switchyard::host {

namespace json = boost::json;

namespace {

json::object to_json(const KeptVersion& version) {
  return {
      {"copy", version.copy},
      {"sha256", version.sha256},
      {"version", version.version},
      {"source", version.source},
      {"configured", version.configured}};
}

bool read(const json::object& from, std::string_view key, std::string& into) {
  const auto* value = from.if_contains(key);
  if (value == nullptr || !value->is_string()) return false;
  into = std::string{value->get_string()};
  return true;
}

bool read(const json::object& from, std::string_view key, bool& into) {
  const auto* value = from.if_contains(key);
  if (value == nullptr || !value->is_bool()) return false;
  into = value->get_bool();
  return true;
}

std::optional<KeptVersion> read_version(const json::object& record, std::string_view key) {
  const auto* value = record.if_contains(key);
  if (value == nullptr || !value->is_object()) return std::nullopt;
  const auto& from = value->get_object();
  KeptVersion version;
  if (!read(from, "copy", version.copy) || !read(from, "sha256", version.sha256) ||
      !read(from, "version", version.version) || !read(from, "source", version.source) ||
      !read(from, "configured", version.configured))
    return std::nullopt;
  return version;
}

} // namespace

std::string to_text(const SwapRecordMap& records) {
  json::object plugins;
  for (const auto& [plugin, record] : records) {
    json::object object{
        {"now", to_json(record.now)},
        {"crashes", record.crashes},
        {"quarantined", record.quarantined}};
    if (record.before) object["before"] = to_json(*record.before);
    if (record.on_trial) object["on_trial"] = to_json(*record.on_trial);
    if (record.rolled_back) object["rolled_back"] = true;
    if (record.one_way) object["one_way"] = true;
    if (!record.undone.empty()) object["undone"] = record.undone;
    plugins[plugin] = std::move(object);
  }
  return json::serialize(json::object{{"plugins", std::move(plugins)}}) + '\n';
}

boost::system::result<SwapRecordMap, std::string> parse_swap_records(std::string_view text) {
  boost::system::error_code malformed;
  const auto value = json::parse(text, malformed, {}, {.allow_invalid_utf8 = true});
  const auto* plugins =
      !malformed && value.is_object() ? value.get_object().if_contains("plugins") : nullptr;
  if (plugins == nullptr || !plugins->is_object()) return std::string{"it holds no \"plugins\""};
  SwapRecordMap records;
  for (const auto& [name, each] : plugins->get_object()) {
    const auto wrong = "what it says of plugin " + std::string{name} + " is not whole";
    if (!each.is_object()) return wrong;
    const auto& object = each.get_object();
    auto now = read_version(object, "now");
    const auto* crashes = object.if_contains("crashes");
    SwapRecord record;
    if (!now || crashes == nullptr || !crashes->is_int64() || crashes->get_int64() < 0 ||
        crashes->get_int64() > UINT32_MAX || !read(object, "quarantined", record.quarantined))
      return wrong;
    record.now = *std::move(now);
    record.crashes = static_cast<std::uint32_t>(crashes->get_int64());
    record.before = read_version(object, "before");
    record.on_trial = read_version(object, "on_trial");
    static_cast<void>(read(object, "rolled_back", record.rolled_back)); // when it is there
    static_cast<void>(read(object, "one_way", record.one_way));
    static_cast<void>(read(object, "undone", record.undone));
    if (record.quarantined && !record.before) return wrong;
    records.emplace(name, std::move(record));
  }
  return records;
}

} // namespace switchyard::host
