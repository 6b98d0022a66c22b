#include <host/connection/trial_number.hpp>
#include <host/crash/boundary.hpp>
#include <host/plugin/instance.hpp>
#include <host/serve/give_to_plugin.hpp>
#include <host/services/breach.hpp>

#include <boost/asio/post.hpp>

#include <utility>

namespace switchyard::host {

namespace {

using Taken = boost::system::result<void, CloseReason>;

/// Why `code` has not taken `connection`. To say SY_CANCELLED is the duty of one that has quiesced.
CloseReason refusal(const ServedCode& code, const Connection& connection, sy_status status) {
  if (status == SY_CANCELLED && code.manifest.exclusive) return CloseReason::Drained;
  count_error(code.services, connection.id());
  return CloseReason::Refused;
}

/// The descriptor form: once it is taken the connection is known by its hang-up alone.
Taken serve_descriptor(Connection& connection, std::uint32_t protocol, const ServedCode& code) {
  const Connection::Ptr kept{&connection}; // detach() gives up the reference of whoever serves it
  sy_descriptor descriptor{};
  descriptor.struct_size = sizeof descriptor;
  if (connection.detach(descriptor) != SY_OK) return CloseReason::AtCapacity;
  const auto status = call_plugin(
      "serve_descriptor()",
      code.services.plugin.c_str(),
      code.api.serve_descriptor,
      code.instance,
      protocol,
      &descriptor);
  if (status == SY_OK) return {};
  const auto reason = refusal(code, connection, status);
  connection.take_back(descriptor);
  return reason;
}

Taken give_to(const Destination& destination, Connection& connection, std::int32_t tag) {
  const auto& [plugin, index] = destination;
  auto place = take_place(plugin.services());
  if (!place) return CloseReason::Drained;
  // Its name lives in the manifest, which lives as long as a connection of the plugin.
  const auto& protocol = plugin.manifest()->protocols[index].name;
  connection.route_to(std::move(place), protocol, tag);
  if (plugin.services().quiesced) {
    connection.leave_plugin();
    return CloseReason::Drained;
  }
  return serve_protocol(connection, index, plugin.served());
}

void serve_trial(
    LoopStages& loop, FileDescriptor socket, std::uint32_t index, const ServedCode& plugin) {
  auto place = take_own_place(plugin.services);
  if (!place) return;
  auto& connections = loop.connections;
  const auto made =
      Connection::open(connections, std::move(socket).release(), {}, connections.next_trial_id());
  if (!made) return;
  auto& connection = **made;
  const auto& protocol = plugin.manifest.protocols[index];
  connection.route_to(std::move(place), protocol.name, protocol.tag ? *protocol.tag : -1);
  loop.on_trial = true;
  const auto taken = serve_protocol(connection, index, plugin);
  loop.on_trial = false;
  if (!taken) connection.close(taken.error());
}

} // namespace

Taken serve_protocol(Connection& connection, std::uint32_t protocol, const ServedCode& code) {
  const auto mode = code.manifest.protocols[protocol].mode;
  if (mode == ServeMode::Descriptor && !connection.is_secured() &&
      code.api.serve_descriptor != nullptr) // an isolated one gets the descriptor elsewhere
    return serve_descriptor(connection, protocol, code);
  const Connection::Ptr kept{&connection}; // it may be closed in there
  const auto status = call_plugin(
      "serve()",
      code.services.plugin.c_str(),
      code.api.serve,
      code.instance,
      protocol,
      &connection);
  if (status == SY_OK) return {};
  const auto reason = refusal(code, connection, status);
  if (connection.plugin() != &code.services) {
    tell_breach(code.services, Breach::RefusedButTaken, "serve()");
    return {};
  }
  connection.leave_plugin();
  return reason;
}

Taken give_to_plugin(
    LoopStages& loop,
    Connection& connection,
    const Route& route,
    std::int32_t tag,
    const Dispatch& dispatch) {
  const auto destination = dispatch.next(route);
  // The hand-over may begin or end during the call; give_held() comes after this turn in any case.
  const auto& handing_over = destination.generation.services().handing_over;
  const bool before = handing_over;
  const auto taken = give_to(destination, connection, tag);
  if (taken || taken.error() != CloseReason::Drained || !(before || handing_over)) return taken;
  loop.held.push_back(&connection);
  return {};
}

void give_held(LoopStages& loop) {
  for (auto* connection : std::exchange(loop.held, {})) {
    const auto& dispatch = loop.dispatch->current();
    const auto* route = dispatch.routes.by_protocol(connection->protocol());
    const auto taken = route == nullptr
                           ? Taken{CloseReason::UnknownProtocol}
                           : give_to_plugin(loop, *connection, *route, connection->tag(), dispatch);
    if (!taken) connection->close(taken.error());
  }
}

bool give_anew(Connection& connection, const Dispatch& dispatch) {
  const auto* route = dispatch.routes.by_protocol(connection.protocol());
  if (route == nullptr || is_trial(connection.id())) return false;
  const auto& serving = *dispatch.plugins[route->plugin];
  if (connection.plugin() == &serving.services()) return false;
  const auto taken = give_to({serving, route->index}, connection, connection.tag());
  if (!taken) connection.close(taken.error());
  return true;
}

void give_trial(
    LoopStages& loop, FileDescriptor socket, std::uint32_t protocol, const ServedCode& plugin) {
  // So that it is there when this runs.
  plugin.services.posts.fetch_add(1, std::memory_order_relaxed);
  boost::asio::post(
      loop.loop.executor(), [&loop, plugin, protocol, socket = std::move(socket)]() mutable {
        serve_trial(loop, std::move(socket), protocol, plugin);
        plugin.services.ended(plugin.services.posts);
      });
}

} // namespace switchyard::host
