#include <plugins/grpc/completion_queue.hpp>

#include <boost/assert.hpp>
#include <grpc/support/time.h>

#include <algorithm>

namespace switchyard::grpc {

void Completion::complete(void* tag, bool ok) {
  const auto& completion = *static_cast<Completion*>(tag);
  BOOST_VERIFY(completion.asked_.load(std::memory_order_acquire));
  completion.run_(completion.owner_, ok);
}

CompletionQueue::CompletionQueue() : queue_{grpc_completion_queue_create_for_next(nullptr)} {}

void CompletionQueue::start(const Host& host, std::uint32_t loops) {
  for (auto left = std::clamp(loops / 2, 1U, 16U); left > 0; --left)
    threads_.emplace_back(host, "grpc", [this] { run(); });
}

// The threads return once the queue is empty.
CompletionQueue::~CompletionQueue() {
  grpc_completion_queue_shutdown(queue_);
  threads_.clear();
  grpc_completion_queue_destroy(queue_);
}

void CompletionQueue::run() noexcept {
  const auto never = gpr_inf_future(GPR_CLOCK_MONOTONIC);
  for (;;) {
    const auto event = grpc_completion_queue_next(queue_, never, nullptr);
    if (event.type == GRPC_QUEUE_SHUTDOWN) return;
    Completion::complete(event.tag, event.success != 0);
  }
}

} // namespace switchyard::grpc
