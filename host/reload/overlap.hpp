#pragma once

#include <host/plugin/refusal.hpp>

#include <span>
#include <string>

namespace switchyard::host {

class Instance;
class PluginSet;

/// Whether `fresh`, verified and one of `all_fresh` of a reload (in the order of their starts), can
/// be brought up while what is in `plugins` is still there, those that are to be `removed` too:
/// that the file fits in itself does not tell.
[[nodiscard]] OrRefusal<void> may_overlap(
    const Instance& fresh,
    std::span<const Instance* const> all_fresh,
    std::span<const std::string> removed,
    const PluginSet& plugins);

} // namespace switchyard::host
