#pragma once

#include <host/loop/loop.hpp>
#include <host/loop/trim_policy.hpp>

#include <cstddef>

namespace switchyard::host {

/// Gives what is free in the heap back to the system, now; milliseconds. Any thread.
void trim_heap();

/// Gives back to the system what connections have freed, once they have gone: by itself the
/// allocator does so at the end of its heap only. At most once a second. On its loop.
class MemoryTrim {
public:
  /// From now on the allocator keeps up to 8 MiB at the end of each heap of the process.
  explicit MemoryTrim(Loop& loop);

  void opened() noexcept { policy_.opened(); }

  void ended() {
    policy_.ended();
    if (!armed_ && policy_.ebbed()) arm();
  }

  /// Opened and not ended.
  [[nodiscard]] std::size_t open() const noexcept { return policy_.open(); }

private:
  void arm();

  TrimPolicy policy_;
  Loop::Timer timer_;
  std::size_t touched_ = 0; ///< bytes, by the loop's thread until the last trim
  bool armed_ = false;
};

} // namespace switchyard::host
