#pragma once

#include <switchyard/grpc/status.hpp>

#include <plugins/peering/exported.hpp>
#include <plugins/peering/server.hpp>
#include <plugins/peering/sessions.hpp>
#include <proto/peerstream/token.hpp>

#include <string>
#include <utility>

namespace switchyard::peering {

/// Logs it if the plugin's `datacenter` is not the catalog's: peers that dial in know this cluster
/// by a certificate for the name that it had. On the thread of peerings.
[[nodiscard]] Task<> warn_of_other_datacenter(Server& server);

/// What the operators of this cluster ask for: the methods of PeeringService. Only the leader
/// carries them out.
class Management {
public:
  /// What run() refuses with: nothing has happened.
  static constexpr std::string_view kNotLeading = "node is not the leader; ask another one";

  /// Both outlive this.
  Management(Server& server, const Sessions& sessions) : server_{server}, sessions_{sessions} {}

  // All of them through run().
  Task<GrpcResult<messages::GenerateTokenResponse>>
  generate_token(messages::GenerateTokenRequest request) const;
  Task<GrpcResult<messages::EstablishResponse>> establish(messages::EstablishRequest request) const;
  Task<GrpcResult<messages::PeeringReadResponse>> read(messages::PeeringReadRequest request) const;
  Task<GrpcResult<messages::PeeringListResponse>> list(messages::PeeringListRequest request) const;
  Task<GrpcResult<messages::PeeringWriteResponse>>
  write(messages::PeeringWriteRequest request) const;
  /// Marks it: what remains of it goes by itself.
  Task<GrpcResult<messages::PeeringDeleteResponse>>
  remove(messages::PeeringDeleteRequest request) const;
  Task<GrpcResult<messages::TrustBundleReadResponse>>
  read_bundle(messages::TrustBundleReadRequest request) const;
  /// Of those that a service is shared with.
  Task<GrpcResult<messages::TrustBundleListByServiceResponse>>
  list_bundles(messages::TrustBundleListByServiceRequest request) const;
  /// No method of the service: writes the config entry, and answers what the peer gets by it.
  Task<GrpcResult<Exported>> change_exports(ExportChange change) const;

  /// As Sessions::why(). On the thread of peerings, where run() ends.
  [[nodiscard]] std::string why(const std::string& id) const { return sessions_.why(id); }

  /// Does one of the above, which `method` is, on the thread of peerings if this server leads. An
  /// election, or a swap of what it stands on, is waited for; a method that meets one before it has
  /// changed anything throws Failure, and is begun again. Any thread.
  template <class Request, class Reply>
  [[nodiscard]] Task<GrpcResult<Reply>>
  run(Task<GrpcResult<Reply>> (Management::*method)(Request) const, Request request) const {
    co_await server_.worker().turn();
    const auto until = Workers::Clock::now() + Server::kLeadBack;
    while (co_await server_.becomes_ready(until)) {
      try {
        co_return co_await (this->*method)(request);
      } catch (const Failure& failure) {
        if (!raft_not_now(failure.status())) throw;
        if (server_.leaves() || Workers::Clock::now() >= until)
          co_return server_.refuse(
              std::string{failure.what()} + "; nothing has changed: ask again");
      }
      co_await server_.pause(Server::kLookInterval);
    }
    co_return server_.refuse(kNotLeading);
  }

private:
  void take(
      const peerstream::Token& token,
      const messages::EstablishRequest& request,
      messages::Peering& peering) const;

  /// Writes the peering `id` with the secret of its stream. SY_NOT_FOUND: it has been deleted.
  Task<Outcome> keep_secret(
      std::string id,
      peerstream::Token token,
      messages::EstablishRequest request,
      std::string secret) const;

  /// Gives the secret of the token for that of the stream, at whatever server of the other cluster
  /// leads.
  Task<GrpcResult<std::string>> exchange(messages::Peering peering, peerstream::Token token) const;

  Server& server_;
  const Sessions& sessions_;
};

} // namespace switchyard::peering
