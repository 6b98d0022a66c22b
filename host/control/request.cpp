#include <host/control/request.hpp>
#include <host/json/member.hpp>

#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <map>
#include <vector>

namespace switchyard::host {

namespace json = boost::json;

namespace {

bool is_utf8(const json::array& values) {
  boost::system::error_code invalid;
  static_cast<void>(json::parse(json::serialize(values), invalid));
  return !invalid;
}

/// The keys that `command` takes if it changes something; null for a question, and for what is
/// unknown or a plugin's.
const std::vector<std::string_view>* keys_of_change(std::string_view command) {
  static const std::map<std::string_view, std::vector<std::string_view>> kChanges{
      {"reload", {"dry_run", "keep", "discard", "or_later"}},
      {"plugin.swap", {"dry_run", "name", "library"}},
      {"plugin.canary", {"dry_run", "name", "library", "share", "time_ms"}},
      {"plugin.rollback", {"name"}},
      {"plugin.call_off", {"name"}},
      {"cluster.add", {"id", "address", "voter"}},
      {"cluster.remove", {"id"}},
      {"cluster.transfer", {"id"}},
      {"cluster.snapshot", {}},
      {"cluster.bootstrap", {"servers"}},
      {"cluster.recover", {}}};
  const auto found = kChanges.find(command);
  return found == kChanges.end() ? nullptr : &found->second;
}

/// The first key of a change that would have no effect.
std::optional<std::string> stray_key(const json::object& request) {
  const auto* keys = keys_of_change(text(request, "command"));
  if (keys == nullptr) return std::nullopt;
  for (const auto& member : request) {
    const std::string_view key = member.key();
    if (key == "command" || key == key_of_config(request)) continue;
    if (key == "dry_run" && member.value() == false) continue; // which is what happens
    if (std::ranges::find(*keys, key) == keys->end()) return std::string{key};
  }
  return std::nullopt;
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
  if (const auto key = stray_key(request)) return command + " takes no \"" + *key + '"';
  if (flag(request, "keep") && flag(request, "discard")) return R"("keep" excludes "discard")";
  return std::nullopt;
}

} // namespace switchyard::host
