#include <host/crash/boundary.hpp>
#include <host/plugin/instance.hpp>
#include <host/serve/loop_service.hpp>
#include <host/serve/succession_service.hpp>
#include <host/services/breach.hpp>
#include <host/services/instance_services.hpp>

#include <optional>
#include <utility>

namespace switchyard::host {
namespace {

/// Whoever serves the same protocol now, if it can go on with a connection; never a canary.
std::optional<Destination> heir_of(const sy_host* host, const Connection& connection) {
  const auto& giver = InstanceServices::of(host);
  const auto* loop = current_loop(host);
  if (loop == nullptr || loop->dispatch == nullptr || !giver.lineage) return std::nullopt;
  const auto& dispatch = loop->dispatch->current();
  const auto* route = dispatch.routes.by_protocol(connection.protocol());
  if (route == nullptr) return std::nullopt;
  const auto& generation = *dispatch.plugins[route->plugin];
  const auto& taker = generation.services();
  const auto fits = &taker != &giver && !taker.draining && taker.manifest_id == giver.manifest_id &&
                    taker.lineage && taker.lineage->format == giver.lineage->format;
  if (!fits) return std::nullopt;
  return Destination{generation, route->index};
}

sy_status join(const sy_host* host, std::uint32_t format, sy_inherit inherit, void* context) {
  auto& services = InstanceServices::of(host);
  if (services.phase != ServicePhase::Init || inherit == nullptr) return SY_INVALID;
  services.lineage = {format, inherit, context};
  return SY_OK;
}

std::uint32_t has_heir(const sy_host* host, sy_connection* connection) {
  return heir_of(host, *static_cast<Connection*>(connection)) ? 1 : 0;
}

sy_status pass_on(const sy_host* host, sy_connection* given, sy_bytes state) {
  auto& connection = *static_cast<Connection*>(given);
  const auto heir = heir_of(host, connection);
  if (!heir) return SY_NOT_FOUND;
  if (connection.busy()) return SY_BUSY;
  auto& taker = heir->generation.services();
  auto place = take_place_on_offer(taker);
  if (!place) return SY_NOT_FOUND;

  // The name of a protocol lives as long as the generation that has the connection.
  const auto name_before = connection.protocol();
  const auto& name = heir->generation.manifest()->protocols[heir->protocol].name;
  auto place_before = connection.change_place(std::move(place), name);
  const Connection::Ptr kept{&connection}; // it may be closed in there
  const auto status = call_plugin(
      "inherit()",
      taker.plugin.c_str(),
      taker.lineage->inherit,
      taker.lineage->context,
      heir->protocol,
      given,
      state);
  if (status != SY_OK && connection.plugin() == &taker) {
    place = connection.change_place(std::move(place_before), name_before);
    return status;
  }
  if (status != SY_OK) tell_breach(taker, Breach::RefusedButTaken, "inherit()");
  taker.taken.fetch_add(1, std::memory_order_relaxed);
  return SY_OK;
}

} // namespace

const sy_succession kSuccessionService{sizeof(sy_succession), 0, join, has_heir, pass_on};

} // namespace switchyard::host
