#include <proto/gojson/members.hpp>

namespace switchyard::gojson {

std::uint64_t Members::number(std::string_view name) {
  const auto* value = find(name);
  if (value == nullptr) return 0;
  if (const auto* number = value->if_uint64()) return *number;
  if (const auto* number = value->if_int64(); number != nullptr && *number >= 0)
    return static_cast<std::uint64_t>(*number);
  refuse(name);
  return 0;
}

std::string Members::text(std::string_view name) {
  const auto* value = find(name);
  if (value == nullptr) return {};
  if (const auto* text = value->if_string()) return std::string{*text};
  refuse(name);
  return {};
}

std::vector<std::string> Members::texts(std::string_view name) {
  const auto* elements = array(name);
  if (elements == nullptr) return {};
  std::vector<std::string> texts;
  for (const auto& element : *elements) {
    if (!element.is_string()) {
      refuse(name);
      return {};
    }
    texts.emplace_back(std::string_view{element.get_string()});
  }
  return texts;
}

const boost::json::array* Members::array(std::string_view name) {
  const auto* value = find(name);
  if (value == nullptr) return nullptr;
  if (!value->is_array()) refuse(name);
  return value->if_array();
}

const boost::json::value* Members::find(std::string_view name) const {
  const auto* value = object_.if_contains(name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

} // namespace switchyard::gojson
