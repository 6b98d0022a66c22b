#pragma once

#include <switchyard/host.hpp>
#include <switchyard/netrpc/endpoints.h>
#include <switchyard/visitors.hpp>

#include <plugins/netrpc/endpoint_table.hpp>

#include <boost/intrusive/list.hpp>
#include <boost/smart_ptr/intrusive_ptr.hpp>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>

namespace switchyard::netrpc {

class LocalCalls;

/// A call of an endpoint from this process. Lives until it is answered and nobody is telling its
/// endpoint that it is cancelled. Any thread.
class LocalCall final : public sy_netrpc_call,
                        public boost::intrusive::list_base_hook<
                            boost::intrusive::link_mode<boost::intrusive::safe_link>> {
public:
  LocalCall(
      LocalCalls& calls,
      std::string_view method,
      EndpointUse endpoint,
      sy_netrpc_done done,
      void* context);
  ~LocalCall();
  LocalCall(const LocalCall&) = delete;
  LocalCall& operator=(const LocalCall&) = delete;

  void run(sy_bytes body) {
    endpoint_.call(this, body);
    if (state_.fetch_or(kBegun) == kCancelled) endpoint_.cancel(this);
  }

  /// Tells the endpoint once, and not before it knows the call.
  void cancel() {
    if (state_.fetch_or(kCancelled) == kBegun) endpoint_.cancel(this);
  }

  /// Its caller may still be being told.
  [[nodiscard]] bool is_answered() const noexcept { return (state_ & kAnswered) != 0; }

  [[nodiscard]] const std::string& method() const noexcept { return method_; }

  [[nodiscard]] const sy_registration* registration() const noexcept {
    return endpoint_.registration();
  }

private:
  static const sy_netrpc_call_api kApi;

  void fail(std::string_view text);
  void answer(sy_status status, sy_string error, sy_bytes reply);

  friend void intrusive_ptr_add_ref(LocalCall* call) noexcept {
    call->references_.fetch_add(1, std::memory_order_relaxed);
  }

  friend void intrusive_ptr_release(LocalCall* call) noexcept {
    if (call->references_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete call;
  }

  LocalCalls& calls_;
  const std::string method_;
  EndpointUse endpoint_;
  const sy_netrpc_done done_;
  void* const context_;
  std::atomic<std::uint32_t> references_{1}; ///< the answer's
  static constexpr unsigned kBegun = 1;
  static constexpr unsigned kCancelled = 2;
  static constexpr unsigned kAnswered = 4;
  std::atomic<unsigned> state_{0}; ///< of these
};

/// All of them, so that a drain can cancel them and a stop can wait for them. Any thread.
class LocalCalls {
public:
  explicit LocalCalls(const Host& host) noexcept : host_{host} {}

  /// SY_NOT_FOUND when there is no such endpoint, SY_CANCELLED once cancel_all() was called.
  [[nodiscard]] sy_status invoke(
      const EndpointTable& endpoints,
      std::string_view method,
      sy_bytes body,
      sy_netrpc_done done,
      void* context);

  /// Tells every endpoint to answer soon, and begins nothing more. Once. `over` is called when all
  /// have answered, on any thread, perhaps inside.
  void cancel_all(std::function<void()> over);

  /// Tells the endpoint of each call through `registration` to answer soon.
  void end_soon(const sy_registration* registration);

  /// Waits until all are answered; false when some are not at `limit`.
  [[nodiscard]] bool wait(std::chrono::steady_clock::time_point limit);

  /// The method of the oldest that is not; else empty.
  [[nodiscard]] std::string unanswered();

private:
  friend class LocalCall;

  void answered(LocalCall& call) noexcept;
  void ended() noexcept;

  const Host host_;
  std::mutex mutex_;
  std::condition_variable none_left_;
  boost::intrusive::list<LocalCall> open_; ///< not answered
  std::size_t alive_ = 0;
  bool closed_ = false;
  std::function<void()> over_; ///< until it is called
  Visitors answering_;
};

} // namespace switchyard::netrpc
