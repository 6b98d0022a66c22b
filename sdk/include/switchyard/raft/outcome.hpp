#pragma once

#include <switchyard/host.hpp>
#include <switchyard/outstanding.hpp>
#include <switchyard/raft/consensus.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace switchyard {

/// How a call into the replicated log has ended.
struct RaftOutcome {
  sy_status status = SY_OK;          ///< SY_RAFT_… among others
  std::uint64_t index = 0;           ///< with SY_OK
  std::span<const std::byte> result; ///< of the state machine; valid during the call
  std::string_view error;            ///< why not; valid during the call

  /// Told once, on any thread; what it throws is logged.
  using Done = std::function<void(const RaftOutcome&)>;
};

/// Whether a call that has ended with `status`, or was refused with it, has changed nothing and may
/// be made again, later or at the leader: a plugin is being swapped, or the lead is elsewhere.
[[nodiscard]] constexpr bool raft_not_now(sy_status status) noexcept {
  return status == SY_AGAIN || status == SY_REVOKED || status == SY_RAFT_NOT_LEADER ||
         status == SY_RAFT_TRANSFERRING || status == SY_RAFT_NOT_NOW;
}

/// Lets `start(sy_raft_done, void* context)` begin a call that tells `done`, unless it returns
/// anything but SY_OK. Its SY_CANCELLED is returned as SY_AGAIN: that call has not begun, while
/// nobody knows what has become of one that ends so. `token` is kept until `done` has gone. Any
/// thread.
template <class Start>
sy_status begin_raft_call(
    const Host& host, RaftOutcome::Done done, Start start, Outstanding::Token token = {}) {
  struct Pending {
    Outstanding::Token token;
    Host host;
    RaftOutcome::Done done;
  };

  const sy_raft_done ended = [](void* context,
                                sy_status status,
                                std::uint64_t index,
                                sy_bytes result,
                                const sy_error* error) noexcept {
    const std::unique_ptr<Pending> pending{static_cast<Pending*>(context)};
    RaftOutcome outcome{status, index, view(result), {}};
    if (error != nullptr) outcome.error = static_cast<const char*>(error->text);
    logged_at_boundary(pending->host, [&] { pending->done(outcome); });
  };
  auto pending = std::make_unique<Pending>(Pending{std::move(token), host, std::move(done)});
  const sy_status status = start(ended, pending.get());
  if (status == SY_OK) static_cast<void>(pending.release());
  return status == SY_CANCELLED ? SY_AGAIN : status;
}

} // namespace switchyard
