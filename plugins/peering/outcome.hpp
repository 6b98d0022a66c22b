#pragma once

#include <switchyard/status.hpp>

#include <string>
#include <string_view>

namespace switchyard::peering {

/// What a command or a call in this process has come to.
struct Outcome {
  sy_status status = SY_OK;
  std::string error = {}; ///< why not; never empty then

  Outcome() = default;

  Outcome(sy_status status_, std::string_view error_) : status{status_}, error{error_} {
    if (status != SY_OK && error.empty()) error = to_error_code(status).message();
  }

  explicit operator bool() const noexcept { return status == SY_OK; }

  /// Whether it has failed, and the same may do better later.
  [[nodiscard]] bool may_pass() const noexcept {
    return status != SY_OK && status != SY_INVALID && status != SY_REFUSED &&
           status != SY_UNSUPPORTED;
  }
};

} // namespace switchyard::peering
