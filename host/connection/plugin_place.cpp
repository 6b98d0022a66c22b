#include <host/connection/plugin_place.hpp>
#include <host/connection/trial_number.hpp>
#include <host/services/instance_services.hpp>

namespace switchyard::host {

void detail::GiveBackPlace::operator()(InstanceServices* services) const noexcept {
  if (own) services->own_connections.fetch_sub(1, std::memory_order_relaxed);
  services->connection_closed();
}

void count_error(InstanceServices& services, std::uint64_t connection) noexcept {
  if (is_trial(connection)) return;
  services.errors.fetch_add(1, std::memory_order_relaxed);
}

const char* plugin_of(const PluginPlace& place) noexcept {
  return place ? place->plugin.c_str() : "";
}

PluginPlace take_place(InstanceServices& services) noexcept {
  return PluginPlace{services.connection_opened() ? &services : nullptr};
}

PluginPlace take_place_on_offer(InstanceServices& services) noexcept {
  return PluginPlace{services.own_opened() ? &services : nullptr};
}

PluginPlace take_own_place(InstanceServices& services) noexcept {
  if (!services.own_opened()) return {};
  services.own_connections.fetch_add(1, std::memory_order_relaxed);
  return PluginPlace{&services, {.own = true}};
}

} // namespace switchyard::host
