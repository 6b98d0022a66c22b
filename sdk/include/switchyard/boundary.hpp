#pragma once

#include <switchyard/failure.hpp>

#include <exception>
#include <new>
#include <type_traits>
#include <utility>

namespace switchyard {

/// Runs `body`, which returns nothing or a sy_status, and turns an escaping exception into a
/// status and, when there is an `error`, its sentence: no exception may cross the C ABI. Every
/// function pointer that the wrapper hands out runs in this, unless its comment says that it must
/// not throw; nothing else catches `...`.
template <class Body>
[[nodiscard]] sy_status at_boundary(sy_error* error, Body&& body) noexcept {
  try {
    using Result = std::invoke_result_t<Body>;
    if constexpr (std::is_void_v<Result>) {
      std::forward<Body>(body)();
      return SY_OK;
    } else {
      static_assert(!std::is_same_v<Result, bool>, "false would be SY_OK: throw a Failure instead");
      return std::forward<Body>(body)();
    }
  } catch (const Failure& failure) {
    return fill(error, failure.status(), failure.what());
  } catch (const std::bad_alloc&) {
    return fill(error, SY_NO_MEMORY, "out of memory");
  } catch (const std::exception& exception) {
    return fill(error, SY_INTERNAL, exception.what());
  } catch (...) {
    return fill(error, SY_INTERNAL, "an exception that is no std::exception");
  }
}

template <class Body>
[[nodiscard]] sy_status at_boundary(Body&& body) noexcept {
  return at_boundary(nullptr, std::forward<Body>(body));
}

} // namespace switchyard
