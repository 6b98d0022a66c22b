#pragma once

#include <atomic>

namespace switchyard::host {

/// A call of the host into a plugin that is under way on a thread. Only that thread writes it;
/// another one finds both texts of the same call only while that does not move on.
struct Boundary {
  std::atomic<const char*> function{""}; ///< "serve()"; empty: there is none
  std::atomic<const char*> plugin{""};   ///< its name in plugins.toml
};

/// Of the calling thread. Read by the handler of a fatal signal, and by who finds a loop stuck.
inline thread_local constinit Boundary current_boundary{};

/// Marks a call into a plugin for its time; both texts live as long as it.
class BoundaryCrossed {
public:
  BoundaryCrossed(const char* function, const char* plugin) noexcept { set(function, plugin); }

  ~BoundaryCrossed() { set(function_before_, plugin_before_); }

  BoundaryCrossed(const BoundaryCrossed&) = delete;
  BoundaryCrossed& operator=(const BoundaryCrossed&) = delete;

private:
  static void set(const char* function, const char* plugin) noexcept {
    current_boundary.function.store(function, std::memory_order_relaxed);
    current_boundary.plugin.store(plugin, std::memory_order_relaxed);
  }

  const char* const function_before_ = current_boundary.function.load(std::memory_order_relaxed);
  const char* const plugin_before_ = current_boundary.plugin.load(std::memory_order_relaxed);
};

} // namespace switchyard::host
