#pragma once

#include <atomic>
#include <cstdint>

namespace switchyard::host {

/// A call of the host into a plugin that is under way on a thread. Only that thread writes it;
/// another one finds both texts of the same call only while that does not move on.
struct Boundary {
  std::atomic<const char*> function{""}; ///< "serve()"; empty: there is none
  std::atomic<const char*> plugin{""};   ///< its name in plugins.toml
  std::atomic<std::uintptr_t> code{0};   ///< the address of what was called; 0: not known
};

/// Of the calling thread. Read by the handler of a fatal signal, and by who finds a loop stuck.
inline thread_local constinit Boundary current_boundary{};

/// Marks a call into a plugin for its time; both texts live as long as it.
class BoundaryCrossed {
public:
  BoundaryCrossed(const char* function, const char* plugin, std::uintptr_t code = 0) noexcept {
    set(function, plugin, code);
  }

  ~BoundaryCrossed() { set(function_before_, plugin_before_, code_before_); }

  BoundaryCrossed(const BoundaryCrossed&) = delete;
  BoundaryCrossed& operator=(const BoundaryCrossed&) = delete;

private:
  static void set(const char* function, const char* plugin, std::uintptr_t code) noexcept {
    current_boundary.function.store(function, std::memory_order_relaxed);
    current_boundary.plugin.store(plugin, std::memory_order_relaxed);
    current_boundary.code.store(code, std::memory_order_relaxed);
  }

  const char* const function_before_ = current_boundary.function.load(std::memory_order_relaxed);
  const char* const plugin_before_ = current_boundary.plugin.load(std::memory_order_relaxed);
  const std::uintptr_t code_before_ = current_boundary.code.load(std::memory_order_relaxed);
};

/// Notes that `code` is what is called next. One that ends in a jump, as `{ free(self); }` does,
/// leaves nothing on the stack that would tell whose it was.
template <class Code>
Code* noted(Code* code) noexcept {
  current_boundary.code.store(reinterpret_cast<std::uintptr_t>(code), std::memory_order_relaxed);
  return code;
}

/// Calls `code`, marked so. An exception ends the process here, while the mark still says whose it
/// is.
template <class Code, class... Arguments>
auto call_plugin(const char* function, const char* plugin, Code* code, Arguments... arguments) {
  const BoundaryCrossed crossed{function, plugin, reinterpret_cast<std::uintptr_t>(code)};
  return [&]() noexcept { return code(arguments...); }();
}

} // namespace switchyard::host
