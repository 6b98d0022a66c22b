#pragma once

#include <host/control/reply.hpp>
#include <host/services/interfaces.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

namespace switchyard::host {

/// Requests of the command line that a plugin carries out, as switchyard/commands.h says. The
/// thread of the control socket.
class PluginCommands {
public:
  /// Runs something on that thread later, or never once it has ended. Any thread.
  using Post = std::function<void(std::function<void()>)>;

  PluginCommands(Interfaces& interfaces, Post post)
      : interfaces_{interfaces}, post_{std::move(post)} {}

  /// `command` is that of the request; what is before its dot names the plugin's interface. Waits
  /// until carry_out() has returned, `limit` at most: then that keeps its thread and its lease, and
  /// the generation gets no other request meanwhile.
  [[nodiscard]] ControlReply answer(
      std::string_view command,
      const boost::json::object& request,
      std::chrono::milliseconds limit);

private:
  struct Call;

  [[nodiscard]] bool hangs(const void* provider);

  Interfaces& interfaces_;
  const Post post_;
  std::vector<std::weak_ptr<const Call>> given_up_;
};

} // namespace switchyard::host
