#pragma once

#include <proto/consul/small_letters.hpp>

#include <string>
#include <string_view>

namespace switchyard::catalog {

/// How names of nodes and services are compared: without the case of ASCII's letters.
[[nodiscard]] inline std::string fold(std::string_view name) {
  return consul::small_letters(std::string{name});
}

} // namespace switchyard::catalog
