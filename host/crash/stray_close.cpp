#include <host/crash/loaded_code.hpp>
#include <host/crash/report_line.hpp>
#include <host/crash/stray_close.hpp>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <dlfcn.h>
#include <unistd.h>

namespace switchyard::host {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::minutes kInterval{1};

std::atomic<pid_t> watched{0}; // a child that a plugin forks may well close every number there is
std::atomic<const char*> stray_prefix{""};
std::atomic<Clock::time_point> silent_until{};
std::atomic<decltype(&close)> next_close{nullptr};

void tell(int descriptor) noexcept {
  if (::getpid() != watched) return;
  const auto now = Clock::now();
  auto until = silent_until.load();
  if (now < until || !silent_until.compare_exchange_strong(until, now + kInterval)) return;

  ReportLine line;
  line << stray_prefix.load() << "switchyard: closed what was not open descriptor="
       << static_cast<std::uint64_t>(descriptor);
  line.thread();
  if (const auto place = place_of_caller())
    line << *place;
  else
    line << " outside of every plugin";
  line << "; a plugin that closes twice can cut connections of others, and need not be named here: "
          "try each with \"switchyard plugin check\"";
  if (!line.last_call().say({})) silent_until = until; // a loop does not wait for room
}

} // namespace

void tell_stray_closes(const char* prefix) noexcept {
  stray_prefix = prefix;
  watched = ::getpid();
}

} // namespace switchyard::host

/// In front of libc's, or of a sanitizer's. The first call, which looks that up, comes long before
/// a plugin could make one in a signal handler.
extern "C" [[gnu::visibility("default")]] int close(int descriptor) {
  using switchyard::host::next_close;
  auto* next = next_close.load(std::memory_order_relaxed); // no order for a sanitizer to believe in
  if (next == nullptr) {
    next = reinterpret_cast<decltype(next)>(::dlsym(RTLD_NEXT, "close"));
    next_close.store(next, std::memory_order_relaxed);
  }
  const int result = next(descriptor);
  if (result != 0 && errno == EBADF && descriptor >= 0) {
    switchyard::host::tell(descriptor);
    errno = EBADF;
  }
  return result;
}
