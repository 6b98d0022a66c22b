#include <host/plugin/dispatch.hpp>
#include <host/plugin/instance.hpp>

#include <algorithm>

namespace switchyard::host {

Diversion::Diversion(std::size_t of, const Instance& to, std::uint32_t percent)
    : plugin{of}, canary{to}, share{percent}, offered(to.manifest()->protocols.size()) {}

Destination Dispatch::next(const Route& route) const noexcept {
  for (const auto& [plugin, canary, share, offered] : diversions) {
    if (plugin != route.plugin) continue;
    const auto& protocols = canary.manifest()->protocols;
    const auto same = std::ranges::find(protocols, route.protocol, &Protocol::name);
    if (same == protocols.end()) continue;
    const auto index = static_cast<std::uint32_t>(same - protocols.begin());
    if (offered[index].fetch_add(1, std::memory_order_relaxed) * share % 100 < share)
      return {canary, index};
  }
  return {*plugins[route.plugin], route.index};
}

} // namespace switchyard::host
