#pragma once

#include <sys/resource.h>

#include <algorithm>

namespace switchyard::host {

/// Whether the new `descriptor` is one of those that no connection may have, so that the operator
/// is heard and files can be opened: the upper half of what an Acceptor leaves free. Many
/// connections that were accepted before can come to need another one at once. Any thread.
[[nodiscard]] inline bool is_among_the_last(int descriptor) noexcept {
  constexpr rlim_t kReserve = 32;
  constexpr rlim_t kReservedPart = 64;
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  const auto reserve = std::max(kReserve, files.rlim_cur / kReservedPart);
  return files.rlim_cur > 2 * reserve &&
         static_cast<rlim_t>(descriptor) >= files.rlim_cur - reserve;
}

} // namespace switchyard::host
