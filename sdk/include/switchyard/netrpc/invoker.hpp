#pragma once

#include <switchyard/interfaces.hpp>
#include <switchyard/netrpc/endpoints.h>
#include <switchyard/outstanding.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace switchyard {

/// How a net/rpc call in this process has ended. The views are valid during the call that tells it.
struct NetrpcOutcome {
  sy_status status = SY_OK;         ///< SY_OK: the method has answered, perhaps with an error
  std::string_view error;           ///< the method's; empty when it has succeeded
  std::span<const std::byte> reply; ///< one msgpack object then
};

/// Calls the net/rpc methods that plugins of this server answer, without a connection. Made and
/// destroyed on control; the manifest requires switchyard.netrpc.endpoints/1. Calls: any thread.
/// Its destructor returns when every `done` has been told: declare it after the members that
/// they use.
class NetrpcInvoker {
public:
  /// Told once, on any thread, perhaps from inside of invoke(); what it throws is logged.
  using Done = std::function<void(const NetrpcOutcome&)>;

  explicit NetrpcInvoker(const Host& host) : host_{host}, handle_{host, SY_NETRPC_ENDPOINTS} {}

  /// `method` is "Service.Method", `body` one msgpack object. Unless SY_OK, `done` is not told.
  /// SY_NOT_FOUND: nobody answers that; SY_CANCELLED: netrpc drains; SY_REVOKED: there is none.
  [[nodiscard]] sy_status
  invoke(std::string_view method, std::span<const std::byte> body, Done done) const {
    const auto netrpc = handle_.lease();
    if (!netrpc) return SY_REVOKED;
    auto pending = std::make_unique<Pending>(Pending{outstanding_.begin(), host_, std::move(done)});
    const auto status =
        netrpc->invoke(netrpc.provider(), to_c(method), to_c(body), &ended, pending.get());
    if (status == SY_OK) static_cast<void>(pending.release());
    return status;
  }

private:
  struct Pending {
    Outstanding::Token token; ///< goes last
    Host host;
    Done done;
  };

  static void ended(void* context, sy_status status, sy_string error, sy_bytes reply) noexcept {
    const std::unique_ptr<Pending> pending{static_cast<Pending*>(context)};
    logged_at_boundary(pending->host, [&] { pending->done({status, view(error), view(reply)}); });
  }

  Host host_;
  InterfaceHandle<sy_netrpc_endpoints> handle_;
  Awaited outstanding_;
};

} // namespace switchyard
