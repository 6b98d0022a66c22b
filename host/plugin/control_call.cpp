#include <switchyard/boundary.hpp>

#include <host/crash/boundary.hpp>
#include <host/plugin/control_call.hpp>
#include <host/services/failure.hpp>

#include <atomic>
#include <memory>

namespace switchyard::host {

/// Shared with the thread, which may outlive everybody else.
struct BegunCall::Call {
  const std::string plugin;
  const char* const function; ///< a literal
  const std::chrono::milliseconds limit;
  const std::function<sy_status(sy_error* error)> body;
  sy_error error{.struct_size = sizeof(sy_error), .code = SY_OK, .text = {}};
  sy_status status = SY_OK;
  bool returned = false;
  std::atomic<bool> ended = false; ///< the three before are told then
};

BegunCall::BegunCall(
    const ControlCaller& caller, const char* function, std::function<sy_status(sy_error*)> body)
    : call_{new Call{caller.plugin, function, caller.limit, std::move(body)}} {
  const auto begun = caller.control.begin(caller.limit, [call = call_] {
    const BoundaryCrossed crossed{call->function, call->plugin.c_str()};
    call->status = at_boundary(&call->error, [&] {
      const auto status = call->body(&call->error);
      call->returned = true;
      return status;
    });
    call->ended = true;
  });
  if (begun) return;
  call_->status = fail(&call_->error, SY_LIMIT, "the system gives no thread to call it on");
  call_->returned = true;
  call_->ended = true;
}

bool BegunCall::has_ended() const noexcept {
  return call_->ended;
}

OrRefusal<void> BegunCall::outcome() const {
  using enum RefusalCode;
  const auto& [plugin, function, limit, body, error, status, returned, ended] = *call_;
  if (!ended) return refuse(CallHung, plugin, {function, duration_text(limit)});
  if (!returned) return refuse(CallThrew, plugin, {function, said(error)});
  if (status != SY_OK) return refuse(CallFailed, plugin, {function, said(error)});
  return {};
}

OrRefusal<void> control_call(
    ControlThread& control,
    std::chrono::milliseconds limit,
    std::string_view plugin,
    const char* function,
    std::function<sy_status(sy_error* error)> body) {
  control.settle();
  const BegunCall call{{control, limit, std::string{plugin}}, function, std::move(body)};
  if (control.settle()) return call.outcome();
  return refuse(RefusalCode::CallHung, plugin, {function, duration_text(limit)});
}

std::string duration_text(std::chrono::milliseconds time) {
  if (time.count() % 1000 == 0) return std::to_string(time.count() / 1000) + " s";
  return std::to_string(time.count()) + " ms";
}

} // namespace switchyard::host
