#pragma once

#include <cstdint>
#include <memory>

namespace switchyard::host {

struct InstanceServices;

namespace detail {
struct GiveBackPlace {
  bool own = false; ///< it is no client's

  void operator()(InstanceServices* services) const noexcept;
};
} // namespace detail

/// A plugin's hold on one connection: while it is out the plugin is not stopped. Empty before
/// routing.
using PluginPlace = std::unique_ptr<InstanceServices, detail::GiveBackPlace>;

/// The name of the plugin that has the place; empty for none. Lives longer than the place.
[[nodiscard]] const char* plugin_of(const PluginPlace& place) noexcept;

/// Counts an error of the plugin that has, or had, the place of `connection`, unless that
/// is_trial().
void count_error(InstanceServices& services, std::uint64_t connection) noexcept;

/// A place with the plugin behind `services`; empty once that drains.
[[nodiscard]] PluginPlace take_place(InstanceServices& services) noexcept;

/// The same for a connection that the plugin may still refuse to inherit. It is not counted among
/// those that it has taken, against which a swap weighs its failures.
[[nodiscard]] PluginPlace take_place_on_offer(InstanceServices& services) noexcept;

/// The same for a connection that is no client's: it is_trial(), or the plugin has dialled or
/// adopted it. A swap does not judge by these.
[[nodiscard]] PluginPlace take_own_place(InstanceServices& services) noexcept;

} // namespace switchyard::host
