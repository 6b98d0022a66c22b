#pragma once

#include <proto/consul/intention.hpp>

#include <string>
#include <string_view>

namespace switchyard::consul {

// What an intention may say, and which of several counts. Source: the answers of Consul 1.8.7 in
// tests/vectors/consul-dialogues/intentions.txt.

/// Fills what was left out, and the precedence.
void normalize(Intention& intention);

/// What is wrong with one that is normalized, in Consul's words; empty: nothing.
[[nodiscard]] std::string refuse(const Intention& intention);

/// The order of lists: of those that match the first decides.
[[nodiscard]] bool precedes(const Intention& one, const Intention& other);

/// As errors name it.
[[nodiscard]] std::string to_string(const Intention& intention);

/// Whether a name or a namespace of an intention stands for `name`.
[[nodiscard]] inline bool covers(std::string_view pattern, std::string_view name) {
  return pattern == "*" || pattern == name;
}

} // namespace switchyard::consul
