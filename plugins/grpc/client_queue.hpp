#pragma once

#include <switchyard/threads.hpp>

#include <plugins/grpc/completion_queue.hpp>

#include <grpcpp/completion_queue.h>

namespace switchyard::grpc {

/// Where operations of outgoing calls complete, each a Completion, and the thread that runs them.
/// The threads of gRPC's callbacks are all generations', and nobody could tell when they have left
/// this one's code; the servers' queue is held up by a method that waits, perhaps for such a call.
class ClientQueue {
public:
  /// Throws Failure when the host gives no thread. Any thread.
  explicit ClientQueue(const Host& host) : thread_{host, "grpc-client", [this] { run(); }} {}

  /// Every call has ended. [control]
  ~ClientQueue() { queue_.Shutdown(); }

  ClientQueue(const ClientQueue&) = delete;
  ClientQueue& operator=(const ClientQueue&) = delete;

  [[nodiscard]] ::grpc::CompletionQueue& get() noexcept { return queue_; }

private:
  void run() {
    void* tag = nullptr;
    for (bool ok = false; queue_.Next(&tag, &ok);)
      Completion::complete(tag, ok);
  }

  ::grpc::CompletionQueue queue_;
  Thread thread_; ///< joined first
};

} // namespace switchyard::grpc
