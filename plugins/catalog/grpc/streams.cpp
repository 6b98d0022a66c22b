#include <plugins/catalog/grpc/streams.hpp>

#include <string>
#include <vector>

namespace switchyard::catalog {

Streams::Stream::Stream(Streams& streams, const GrpcCall& call) : streams_{streams}, call_{call} {
  const std::lock_guard lock{streams_.mutex_};
  streams_.signals_.emplace(call_.get(), signal_);
}

Streams::Stream::~Stream() {
  const std::lock_guard lock{streams_.mutex_};
  streams_.signals_.erase(call_.get());
}

GrpcStatus Streams::Stream::status() const {
  // A cancel that its client can still hear of is that of a drain: of grpc's, say.
  const auto* const who =
      call_.cancelled() ? "this connection ends" : "the catalog leaves this server";
  return {SY_GRPC_UNAVAILABLE, std::string{who} + ": ask again", {}};
}

void Streams::end() {
  begun_ = false;
  std::vector<std::shared_ptr<Signal>> signals;
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [_, signal] : signals_)
      signals.push_back(signal);
  }
  for (const auto& signal : signals)
    signal->give();
}

void Streams::cancel(const sy_grpc_call* call) {
  std::shared_ptr<Signal> signal;
  {
    const std::lock_guard lock{mutex_};
    const auto found = signals_.find(call);
    if (found == signals_.end()) return;
    signal = found->second;
  }
  signal->give();
}

} // namespace switchyard::catalog
