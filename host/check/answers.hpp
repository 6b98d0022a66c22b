#pragma once

#include <host/check/cases.hpp>
#include <host/check/served.hpp>

#include <cstddef>

namespace switchyard::host {

/// Whether a new connection of its protocol number `protocol` gets the answer that the manifest
/// promises. False, without one, when that promises none.
[[nodiscard]] bool answers(const Served& served, const Examined& plugin, std::size_t protocol);

/// How many of its protocols do so.
[[nodiscard]] std::size_t answering(const Served& served, const Examined& plugin);

/// Whether `count` of them do so within 10 s: a new provider may have to win an election first.
[[nodiscard]] bool answers_again(const Served& served, const Examined& plugin, std::size_t count);

} // namespace switchyard::host
