#pragma once

#include <switchyard/outstanding.hpp>

#include <plugins/grpc/completion_queue.hpp>
#include <plugins/grpc/incoming.hpp>

#include <string>

namespace switchyard::grpc {

/// Answers a call that no service gets. Deletes itself when that is sent.
class Refusal {
public:
  /// It holds `token` until then.
  static void
  start(Outstanding::Token token, Incoming incoming, grpc_status_code code, const std::string& why);

private:
  Refusal(Outstanding::Token token, Incoming incoming) noexcept
      : token_{std::move(token)}, incoming_{std::move(incoming)} {}

  static void sent(void* self, bool ok);

  const Outstanding::Token token_; ///< goes last
  const Incoming incoming_;
  int cancelled_ = 0; ///< of no interest
  Completion sent_{&Refusal::sent, this};
};

} // namespace switchyard::grpc
