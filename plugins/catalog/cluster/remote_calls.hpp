#pragma once

#include <switchyard/bytes.hpp>
#include <switchyard/interfaces.hpp>
#include <switchyard/netrpc/client.h>
#include <switchyard/outstanding.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <string_view>

namespace switchyard::catalog {

/// Short calls of this server's own over net/rpc; nobody cancels them. Any thread.
class RemoteCalls {
public:
  static constexpr std::chrono::seconds kLimit{2};

  /// With SY_OK the other side has answered, by `error` or else by `reply`; both are borrowed.
  using Done = std::function<void(
      sy_status status, std::string_view error, std::span<const std::byte> reply)>;

  /// `outstanding` outlives this, and so does `server_name`, which the others show under TLS.
  RemoteCalls(const Host& host, std::string_view server_name, Outstanding& outstanding)
      : client_{host, SY_NETRPC_CLIENT}, server_name_{server_name}, outstanding_{outstanding} {}

  /// With SY_OK `done` is called once, within kLimit; else never.
  [[nodiscard]] sy_status call(
      std::string_view address,
      sy_dial_tls tls,
      std::string_view method,
      std::span<const std::byte> body,
      Done done) const {
    const auto client = client_.lease();
    if (!client) return SY_REVOKED;
    sy_netrpc_request request{};
    request.struct_size = sizeof request;
    request.tls = tls;
    request.address = to_c(address);
    request.server_name = to_c(server_name_);
    request.method = to_c(method);
    request.body = to_c(body);
    request.timeout = std::chrono::nanoseconds{kLimit}.count();
    auto pending = std::make_unique<Pending>(Pending{outstanding_.begin(), std::move(done)});
    sy_netrpc_invocation* invocation = nullptr;
    const auto status =
        client->call(client.provider(), &request, &answered, pending.get(), &invocation);
    if (status == SY_OK) static_cast<void>(pending.release());
    return status;
  }

private:
  struct Pending {
    Outstanding::Token token; ///< goes last
    Done done;
  };

  static void answered(void* context, sy_status status, sy_string error, sy_bytes reply) {
    const std::unique_ptr<Pending> pending{static_cast<Pending*>(context)};
    pending->done(status, view(error), view(reply));
  }

  const InterfaceHandle<sy_netrpc_client> client_;
  const std::string_view server_name_;
  Outstanding& outstanding_;
};

} // namespace switchyard::catalog
