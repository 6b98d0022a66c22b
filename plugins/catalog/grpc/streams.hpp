#pragma once

#include <switchyard/grpc/call.hpp>
#include <switchyard/signal.hpp>

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <unordered_map>

namespace switchyard::catalog {

/// Calls of gRPC that last, each a coroutine that waits for changes. Any thread.
class Streams {
public:
  /// Bytes of the request of one, which it keeps for as long; a few names.
  static constexpr std::size_t kRequestMax = 4096;

  /// One of them; lives in its coroutine.
  class Stream {
  public:
    /// Both outlive this.
    Stream(Streams& streams, const GrpcCall& call);
    ~Stream();
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;

    /// The client has gone, or the streams have ended: return status(). It says so before the
    /// signal is given.
    [[nodiscard]] bool over() const noexcept { return call_.cancelled() || !streams_.begun_; }

    /// What ends it when it is over.
    [[nodiscard]] GrpcStatus status() const;

    /// What it waits for. Whoever gives it keeps it for as long.
    [[nodiscard]] const std::shared_ptr<Signal>& signal() const noexcept { return signal_; }

  private:
    Streams& streams_;
    const GrpcCall& call_;
    const std::shared_ptr<Signal> signal_ = std::make_shared<Signal>();
  };

  void begin() noexcept { begun_ = true; }

  /// Ends those that there are; others are over as soon as they begin.
  void end();

  /// The end of that call is wanted.
  void cancel(const sy_grpc_call* call);

private:
  std::atomic<bool> begun_ = false;
  std::mutex mutex_;
  std::unordered_map<const sy_grpc_call*, std::shared_ptr<Signal>> signals_;
};

} // namespace switchyard::catalog
