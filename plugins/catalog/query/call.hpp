#pragma once

#include <switchyard/netrpc/endpoints.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard::catalog {

/// Nothing has happened, whatever was asked for: Consul's agents ask again after this error, and
/// after no other, for as long as the call is not older than their rpc_hold_timeout. Source: Consul
/// 1.8.7.
inline constexpr std::string_view kNoLeader = "No cluster leader";

/// Nobody knows whether the write will happen. Source: hashicorp/raft's ErrLeadershipLost.
inline constexpr std::string_view kLeadershipLost = "leadership lost while committing log";

/// The datacenter asked for is not this one. Source: as above.
inline constexpr std::string_view kNoPath = "No path to datacenter";

/// A call of net/rpc while it is worked on, which may last: whoever has it answers it, once. One
/// that nobody answers fails with kNoLeader.
class Call {
public:
  using Clock = std::chrono::steady_clock;

  Call(NetrpcCall call, std::string_view method, std::span<const std::byte> body)
      : answer_{std::move(call)}, method_{method}, body_{body.begin(), body.end()} {}

  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  ~Call() { fail(kNoLeader); }

  void reply(std::span<const std::byte> body) {
    if (auto answer = take()) std::move(*answer).reply(body);
  }

  void fail(std::string_view text) {
    if (auto answer = take()) std::move(*answer).fail(text);
  }

  /// Ends it without an answer: nobody knows whether something has happened.
  void abandon() { static_cast<void>(take()); }

  /// Which call it is for net/rpc; null when it has been answered.
  [[nodiscard]] sy_netrpc_call* id() const noexcept { return answer_ ? answer_->get() : nullptr; }

  /// False once its caller has gone. Any thread.
  [[nodiscard]] bool awaited() const noexcept { return answer_ && answer_->awaited(); }

  /// The answer is wanted soon, whatever the request says. Any thread.
  void hurry() noexcept { hurried_ = true; }

  [[nodiscard]] bool hurried() const noexcept { return hurried_; }

  [[nodiscard]] const std::string& method() const noexcept { return method_; }

  /// The request, one object of msgpack.
  [[nodiscard]] std::span<const std::byte> body() const noexcept { return body_; }

  /// Until when it waits for a leader, from when it first had to.
  [[nodiscard]] Clock::time_point hold(std::chrono::nanoseconds limit, Clock::time_point now) {
    if (!held_until_) held_until_ = now + limit;
    return *held_until_;
  }

  /// What it has waited before does not count any more.
  void hold_anew() { held_until_.reset(); }

  /// It goes to another server now.
  void forwarded(Clock::time_point now) { first_forwarded_ = std::min(first_forwarded_, now); }

  [[nodiscard]] Clock::time_point first_forwarded() const noexcept { return first_forwarded_; }

private:
  std::optional<NetrpcCall> take() { return std::exchange(answer_, std::nullopt); }

  std::optional<NetrpcCall> answer_;
  std::string method_;
  std::vector<std::byte> body_;
  std::optional<Clock::time_point> held_until_;
  Clock::time_point first_forwarded_ = Clock::time_point::max();
  std::atomic<bool> hurried_ = false;
};

using CallPointer = std::shared_ptr<Call>;

} // namespace switchyard::catalog
