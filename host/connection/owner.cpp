#include <host/connection/owner.hpp>

namespace switchyard::host {

void ConnectionOwner::close_all(CloseReason reason) {
  while (!live_.empty())
    live_.front().close(reason);
  hangups_.shutdown_all();
}

void ConnectionOwner::close_those_of(const InstanceServices& plugin) {
  end_those_of(
      plugin, [&](Connection& connection) { seized_.emplace(&plugin, connection.seize()); });
}

void ConnectionOwner::sever_those_of(const InstanceServices& plugin) {
  end_those_of(plugin, [](Connection& connection) { connection.sever(); });
}

void ConnectionOwner::end_those_of(
    const InstanceServices& plugin, const std::function<void(Connection&)>& end) {
  for (auto next = live_.begin(); next != live_.end();) {
    auto& connection = *next++;
    if (connection.plugin() == &plugin) end(connection);
  }
  hangups_.shutdown_those_of(plugin);
}

} // namespace switchyard::host
