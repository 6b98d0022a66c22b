#pragma once

#include <switchyard/status.h>

#include <host/plugin/control_thread.hpp>
#include <host/plugin/refusal.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace switchyard::host {

/// Calls `body` on the control thread for at most `limit`; `function` ("init()") is what a sentence
/// calls it. Every way in which it can go wrong becomes a refusal: CallFailed with what it says in
/// the error it gets or for lack of a thread, CallThrew, CallHung. After CallHung it still runs, so
/// `body` owns what it uses.
[[nodiscard]] OrRefusal<void> control_call(
    ControlThread& control,
    std::chrono::milliseconds limit,
    std::string_view plugin,
    const char* function,
    std::function<sy_status(sy_error* error)> body);

/// control_call() with what is the same in all calls for one plugin.
struct ControlCaller {
  ControlThread& control;
  const std::chrono::milliseconds limit;
  const std::string plugin;

  [[nodiscard]] OrRefusal<void>
  operator()(const char* function, std::function<sy_status(sy_error* error)> body) const {
    return control_call(control, limit, plugin, function, std::move(body));
  }
};

/// Such a call that nobody waits for.
class BegunCall {
public:
  /// The control thread of `caller` is idle.
  BegunCall(
      const ControlCaller& caller,
      const char* function,
      std::function<sy_status(sy_error* error)> body);

  [[nodiscard]] bool has_ended() const noexcept;

  /// As control_call(); CallHung while it has not ended.
  [[nodiscard]] OrRefusal<void> outcome() const;

private:
  struct Call;
  std::shared_ptr<Call> call_;
};

/// "5 s", "300 ms"
[[nodiscard]] std::string duration_text(std::chrono::milliseconds time);

} // namespace switchyard::host
