#include <host/loop/memory_trim.hpp>

#include <sys/resource.h>

#include <chrono>
#include <malloc.h>
#include <unistd.h>

namespace switchyard::host {
namespace {

/// Bytes of all pages that this thread was the first to touch.
std::size_t touched() noexcept {
  rusage used{};
  ::getrusage(RUSAGE_THREAD, &used);
  return static_cast<std::size_t>(used.ru_minflt * ::sysconf(_SC_PAGESIZE));
}

} // namespace

void MemoryTrim::arm() {
  armed_ = true;
  timer_.expires_after(std::chrono::seconds{1});
  timer_.async_wait([this](boost::system::error_code error) {
    if (error) return; // the loop is going away, and this with it
    armed_ = false;
    const auto now = touched();
    if (!policy_.due(now - touched_)) return;
    ::malloc_trim(0);
    policy_.trimmed();
    touched_ = now;
  });
}

} // namespace switchyard::host
