#pragma once

#include <switchyard/outstanding.hpp>

#include <plugins/grpc/call_environment.hpp>
#include <plugins/grpc/completion_queue.hpp>
#include <plugins/grpc/incoming.hpp>
#include <plugins/grpc/live_calls.hpp>
#include <plugins/grpc/message.hpp>
#include <plugins/grpc/metrics.hpp>
#include <plugins/grpc/peers.hpp>
#include <plugins/grpc/service_table.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

namespace switchyard::grpc {

/// One call between gRPC's core and the service that answers it. Deletes itself when both have done
/// with it. Any thread: what may come at the same time meets in one atomic word.
class Call final : public LiveCall, public sy_grpc_call {
public:
  /// Begins the call with its service, or once its one request has come. It deletes itself, perhaps
  /// before this returns; it holds `token` until then.
  static void start(
      const CallEnvironment& environment,
      Outstanding::Token token,
      Incoming incoming,
      bool external,
      MethodUse method);

  [[nodiscard]] bool begin_to_ask() noexcept override;
  void ask() noexcept override;
  void cut_if_stuck() noexcept override;
  void cut() noexcept override;
  [[nodiscard]] std::chrono::nanoseconds
  holds_a_thread(std::chrono::nanoseconds now) noexcept override;
  [[nodiscard]] Delay delay() const noexcept override;

  [[nodiscard]] std::string_view method() const noexcept override { return incoming_.method(); }

  [[nodiscard]] bool is_unary() const noexcept override { return method_.kind() == SY_GRPC_UNARY; }

  [[nodiscard]] std::optional<std::chrono::nanoseconds> aged() const override {
    return environment_.peers.find(incoming_.peer())->aged;
  }

  [[nodiscard]] static bool is_direct(sy_grpc_call* call) { return from(call).aged().has_value(); }

  [[nodiscard]] const sy_registration* registration() const noexcept override {
    return method_.registration();
  }

private:
  /// What is true of the call at a moment. While one of kHoldsEnd is, the end waits: nothing may
  /// follow it.
  enum Fact : std::uint32_t {
    kBegun = 1,       ///< the service knows of it
    kCalling = 2,     ///< the method's function runs
    kSending = 4,     ///< a send is in flight, or metadata is being sent
    kSentHeaders = 8, ///< metadata, or with the first message
    kReceiving = 16,  ///< a receive is in flight
    kAskWanted = 32,  ///< the service is to be told once the function has returned
    kAsking = 64,     ///< the service is being told
    kAsked = 128,     ///< the service was told
    kCancelled = 256, ///< gRPC has given the call up
    kFinished = 512,  ///< finish() was called
    kTakes = 1024,    ///< a send has completed since cut_if_stuck() has looked
    kBroken = 2048,   ///< the service has heard SY_CANCELLED, perhaps before gRPC says so
    kOver = kFinished | kCancelled,
    kReceives = 1U << 16, ///< one for each thread that is inside of receive()
    kHoldsEnd = kCalling | kSending | kAsking | ~(kReceives - 1),
  };

  /// What describe() gives; put together when it is first asked for.
  struct Description {
    std::shared_ptr<const Peer> peer;
    std::uint64_t deadline;
    std::vector<sy_grpc_metadata_entry> metadata;
  };

  /// How the call ends; from finish() on.
  struct End {
    grpc_status_code code = GRPC_STATUS_OK;
    std::string message;
    std::vector<grpc_metadata> trailers; ///< owned: released when they have been sent
  };

  static const sy_grpc_call_api kApi;

  static Call& from(sy_grpc_call* call) noexcept { return *static_cast<Call*>(call); }

  Call(
      const CallEnvironment& environment,
      Outstanding::Token token,
      Incoming incoming,
      bool external,
      MethodUse method);
  ~Call() = default;

  // What the service does.
  void describe(sy_grpc_call_info& wanted);
  sy_status send_metadata(sy_grpc_metadata metadata);
  sy_status send(sy_bytes message, sy_grpc_sent sent, void* context);
  sy_status receive(sy_grpc_received received, void* context);
  void finish(const sy_grpc_status& status, sy_bytes message, sy_grpc_metadata trailers);
  void tell_breach(std::string_view what) const;

  // What gRPC says.
  void has_read(bool ok);
  void has_read_all(bool ok);
  void has_read_more(bool ok);
  void has_written(bool ok);
  void has_closed(bool ok);

  void nothing(bool) noexcept {}

  /// Runs `Has` when an operation has completed, then lets go of the call.
  template <void (Call::*Has)(bool)>
  static void completed(void* self, bool ok);

  [[nodiscard]] bool sends_stream() const noexcept {
    return method_.kind() == SY_GRPC_SERVER_STREAMING || method_.kind() == SY_GRPC_BIDIRECTIONAL;
  }

  [[nodiscard]] bool receives_stream() const noexcept {
    return method_.kind() == SY_GRPC_CLIENT_STREAMING || method_.kind() == SY_GRPC_BIDIRECTIONAL;
  }

  void begin(sy_bytes message);
  void read(Completion& completion);
  [[nodiscard]] bool has_broken_off(bool ok) noexcept;
  [[nodiscard]] std::size_t receive_limit() const noexcept;
  [[nodiscard]] bool inflate_within(Message& message, std::size_t limit);
  void cut_for(const char* why) noexcept;
  void end_connection() const noexcept;
  void run(std::span<const grpc_op> operations, Completion& completion);
  void fail(grpc_status_code code, const char* text);
  void refuse(grpc_status_code code, const std::string& why);
  [[nodiscard]] sy_status claim(Fact once, std::uint32_t held) noexcept;
  void release(std::uint32_t held);
  void end();
  void let_go();
  [[nodiscard]] Description description() const;

  const Outstanding::Token token_; ///< goes last
  const CallEnvironment& environment_;
  const bool external_;
  const Incoming incoming_;
  MethodUse method_;
  const std::shared_ptr<const Peer> sender_; ///< of a stream of requests; else null
  std::atomic<std::uint32_t> facts_{0};
  int looks_ = 0; ///< of cut_if_stuck(), since something was taken
  /// Operations that have not completed, of which the end is one from the beginning, and the start.
  std::atomic<std::uint32_t> holds_{3};

  // How often a thread of the queue has come to it, first in start(), and has left it.
  std::atomic<std::uint32_t> entered_{1};
  std::atomic<std::uint32_t> left_{0};
  std::uint32_t entered_seen_ = 0; ///< by holds_a_thread(), and since when
  std::chrono::nanoseconds seen_at_{};

  grpc_byte_buffer* request_ = nullptr; ///< what gRPC has received last
  sy_grpc_received received_ = nullptr;
  void* received_context_ = nullptr;

  Message response_;
  sy_grpc_sent sent_ = nullptr;
  void* sent_context_ = nullptr;

  End end_;
  int cancelled_ = 0; ///< as gRPC says it once the call is closed

  Completion reading_;
  Completion reading_more_;
  Completion writing_;
  Completion sending_metadata_;
  Completion ending_;
  Completion closing_;

  std::once_flag described_;
  Description description_;
};

} // namespace switchyard::grpc
