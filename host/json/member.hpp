#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <string>
#include <string_view>

namespace switchyard::host {

/// The string that `object` has under `key`; empty if there is none.
[[nodiscard]] inline std::string text(const boost::json::object& object, std::string_view key) {
  const auto* value = object.if_contains(key);
  return value != nullptr && value->is_string() ? std::string{value->get_string()} : std::string{};
}

/// The array that `object` has under `key`, and owns; an empty one if there is none.
[[nodiscard]] inline const boost::json::array&
list(const boost::json::object& object, std::string_view key) {
  static const boost::json::array kNone;
  const auto* value = object.if_contains(key);
  return value != nullptr && value->is_array() ? value->get_array() : kNone;
}

/// The object that `object` has under `key`, and owns; an empty one if there is none.
[[nodiscard]] inline const boost::json::object&
part(const boost::json::object& object, std::string_view key) {
  static const boost::json::object kNone;
  const auto* value = object.if_contains(key);
  return value != nullptr && value->is_object() ? value->get_object() : kNone;
}

/// Whether `object` has `true` under `key`.
[[nodiscard]] inline bool holds(const boost::json::object& object, std::string_view key) {
  const auto* value = object.if_contains(key);
  return value != nullptr && *value == true;
}

} // namespace switchyard::host
