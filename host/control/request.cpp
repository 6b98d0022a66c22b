#include <host/control/request.hpp>
#include <host/json/member.hpp>

#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace switchyard::host {

namespace json = boost::json;

namespace {

bool is_utf8(const json::array& values) {
  boost::system::error_code invalid;
  static_cast<void>(json::parse(json::serialize(values), invalid));
  return !invalid;
}

} // namespace

bool flag(const json::object& request, std::string_view key) {
  const auto* value = request.if_contains(key);
  return value != nullptr && *value == true;
}

std::string_view key_of_config(const json::object& request) {
  return text(request, "command") == "reload" ? "file" : "served_file";
}

std::optional<std::string> mistake_in(const json::object& request) {
  const auto command = text(request, "command");
  for (const auto& member : request) { // paths that the host follows are bytes
    const std::string key{member.key()};
    const bool is_path =
        key == key_of_config(request) || (key == "library" && command.starts_with("plugin."));
    if (!is_path && !is_utf8({key, member.value()})) return '"' + key + "\" takes UTF-8";
  }
  if (command != "reload" && !command.starts_with("plugin.") && !command.starts_with("cluster."))
    return std::nullopt;
  for (const std::string key : {"dry_run", "keep", "discard", "or_later", "voter"}) {
    const auto* value = request.if_contains(key);
    if (value != nullptr && !value->is_bool()) return '"' + key + "\" takes true or false";
  }
  for (const std::string key : {"name", "library", "file", "served_file", "id", "address"}) {
    const auto* value = request.if_contains(key);
    if (value == nullptr) continue;
    if (!value->is_string() || value->get_string().find('\0') != json::string::npos)
      return '"' + key + "\" takes a string without NUL";
  }
  const bool plans = command == "reload" || command == "plugin.swap" || command == "plugin.canary";
  if (flag(request, "dry_run") && !plans) return command + R"( takes no "dry_run")";
  if (flag(request, "keep") && flag(request, "discard")) return R"("keep" excludes "discard")";
  return std::nullopt;
}

} // namespace switchyard::host
