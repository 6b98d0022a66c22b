#include <host/loop/memory_trim.hpp>

#include <sys/resource.h>

#include <chrono>
#include <cstdlib>
#include <malloc.h>
#include <mutex>
#include <unistd.h>

namespace switchyard::host {
namespace {

/// Bytes of all pages that this thread was the first to touch.
std::size_t touched() noexcept {
  rusage used{};
  ::getrusage(RUSAGE_THREAD, &used);
  return static_cast<std::size_t>(used.ru_minflt * ::sysconf(_SC_PAGESIZE));
}

// The thresholds are the process's. And under another allocator (a sanitizer's, or one that is
// preloaded) the first call sets up glibc's heap, which a second one would find half made.
std::mutex one_at_a_time;

/// By itself glibc keeps twice the largest block that it has unmapped: with more than two large
/// messages in flight it gives their pages back and takes them again, call after call.
void set_thresholds() noexcept {
  constexpr int kMapped = 4 << 20;
  ::mallopt(M_TRIM_THRESHOLD, 2 * kMapped);
  ::mallopt(M_MMAP_THRESHOLD, kMapped);
}

/// malloc_trim() leaves the end of a thread's heap alone. Only the free() of a large block cuts it,
/// and only above the threshold.
void trim_own_end() {
  constexpr std::size_t kLargeBlock = 64 << 10;
  ::mallopt(M_TRIM_THRESHOLD, 0);
  void* volatile block = std::malloc(kLargeBlock); // or the compiler drops both calls
  std::free(block);
  set_thresholds();
}

} // namespace

void trim_heap() {
  const std::lock_guard lock{one_at_a_time};
  ::malloc_trim(0);
  trim_own_end();
}

MemoryTrim::MemoryTrim(Loop& loop) : timer_{loop.executor()} {
  const std::lock_guard lock{one_at_a_time};
  set_thresholds();
}

void MemoryTrim::arm() {
  armed_ = true;
  timer_.expires_after(std::chrono::seconds{1});
  timer_.async_wait([this](boost::system::error_code error) {
    if (error) return; // the loop is going away, and this with it
    armed_ = false;
    const auto taken = touched() - touched_;
    if (!policy_.due(taken)) return;
    trim_heap();
    policy_.trimmed(taken);
    touched_ += taken;
  });
}

} // namespace switchyard::host
