#pragma once

#include <boost/json/value.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::gojson {

/// The members of an object, read as Go would: what is missing or null is zero. So is one of
/// another type, and the first of those is remembered. The object and the names outlive this.
class Members {
public:
  explicit Members(const boost::json::object& object) noexcept : object_{object} {}

  [[nodiscard]] std::uint64_t number(std::string_view name);
  [[nodiscard]] std::string text(std::string_view name);
  [[nodiscard]] std::vector<std::string> texts(std::string_view name);

  /// Null without one.
  [[nodiscard]] const boost::json::array* array(std::string_view name);

  /// Calls `read(Members&)` if there is one; what is wrong in it is wrong here.
  template <class Read>
  void object(std::string_view name, Read read) {
    const auto* value = find(name);
    if (value == nullptr) return;
    if (!value->is_object()) return refuse(name);
    Members inside{value->get_object()};
    read(inside);
    refuse(inside.wrong());
  }

  void refuse(std::string_view name) noexcept {
    if (wrong_.empty()) wrong_ = name;
  }

  /// The name of the first that was refused; empty if none was.
  [[nodiscard]] std::string_view wrong() const noexcept { return wrong_; }

private:
  [[nodiscard]] const boost::json::value* find(std::string_view name) const;

  const boost::json::object& object_;
  std::string_view wrong_;
};

} // namespace switchyard::gojson
