#pragma once

#include <host/file/file_descriptor.hpp>
#include <host/plugin/manifest.hpp>
#include <host/plugin/served_code.hpp>
#include <host/serve/stages.hpp>
#include <host/services/instance_services.hpp>

#include <boost/system/result.hpp>

#include <cstdint>

namespace switchyard::host {

/// Gives `connection`, which has a place with the plugin, to `code` as one of its `protocol`-th
/// protocol, in the way its manifest asks for. Without a value the connection is the plugin's;
/// otherwise it is still the caller's, to be closed for that reason.
[[nodiscard]] boost::system::result<void, CloseReason>
serve_protocol(Connection& connection, std::uint32_t protocol, const ServedCode& code);

/// Gives `connection` to the plugin that `route` of `dispatch` leads to, as serve_protocol()
/// does; from then on it needs neither of the two. `tag` as sy_connection_info has it. One for an
/// exclusive plugin that has quiesced, or that refuses it while it does, is held by `loop` until
/// give_held().
[[nodiscard]] boost::system::result<void, CloseReason> give_to_plugin(
    LoopStages& loop,
    Connection& connection,
    const Route& route,
    std::int32_t tag,
    const Dispatch& dispatch);

/// Gives the connections that `loop` holds to whoever serves their protocols now, or closes them.
/// On that loop, after every hand-over.
void give_held(LoopStages& loop);

/// Takes `connection` from a generation that has not read from it, for the one that serves its
/// protocol in `dispatch`; never a canary. False, and nothing has happened, when that is no other.
[[nodiscard]] bool give_anew(Connection& connection, const Dispatch& dispatch);

/// Gives `socket`, one end of a pair, to `plugin` as a connection of its `protocol`-th protocol, on
/// `loop`, which may not have routes to it yet. It is in no count. Any thread; the plugin is not
/// stopped before it has been given.
void give_trial(
    LoopStages& loop, FileDescriptor socket, std::uint32_t protocol, const ServedCode& plugin);

} // namespace switchyard::host
