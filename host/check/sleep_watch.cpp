#include <host/check/process_state.hpp>
#include <host/check/sleep_watch.hpp>

#include <sys/syscall.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <set>

namespace switchyard::host {

namespace {

constexpr std::chrono::milliseconds kLookInterval{5};
constexpr std::size_t kSleepsJudged = 100;

/// Empty for a thread that runs, or is in another call. The file begins with the number of the
/// call, or says "running"; source: proc(5), /proc/pid/syscall.
std::string_view waited_for(const std::filesystem::path& thread) {
  long call = -1;
  if (!(std::ifstream{thread / "syscall"} >> call)) return {};
  switch (call) {
  case SYS_nanosleep:
  case SYS_clock_nanosleep: return "the end of a sleep";
  case SYS_futex: return "a lock or a condition";
  case SYS_flock:
  case SYS_fcntl: return "the lock of a file";
  case SYS_wait4:
  case SYS_waitid: return "another process";
  case SYS_fsync:
  case SYS_fdatasync: return "the disk";
#if defined(SYS_poll)
  case SYS_poll:
#endif
  case SYS_ppoll:
  case SYS_pselect6:
  case SYS_connect:
  case SYS_write:
  case SYS_writev:
  case SYS_pwrite64:
  case SYS_sendto:
  case SYS_sendmsg:
  case SYS_read:
  case SYS_readv:
  case SYS_pread64:
  case SYS_recvfrom:
  case SYS_recvmsg: return "a socket, a pipe or a file";
  default: return {};
  }
}

} // namespace

SleepWatch::SleepWatch(const std::vector<pid_t>& processes) {
  std::vector<std::filesystem::path> loops;
  for (const auto process : processes) {
    std::set<std::string> names; // a thread that is started on a loop has its name too
    for (const auto& thread : threads_of(process)) {
      if (thread.name.starts_with("loop-") && names.insert(thread.name).second)
        loops.push_back(thread.directory);
    }
  }
  thread_ = std::thread{[this, loops] {
    for (; !ended_; std::this_thread::sleep_for(kLookInterval)) {
      ++looks_;
      for (const auto& loop : loops) {
        const auto what = waited_for(loop);
        if (what.empty()) continue;
        ++sleeps_[what];
        break;
      }
    }
  }};
}

SleepWatch::~SleepWatch() {
  if (thread_.joinable()) static_cast<void>(end());
}

std::optional<std::string_view> SleepWatch::end() {
  ended_ = true;
  thread_.join();
  std::size_t all = 0;
  for (const auto& [what, looks] : sleeps_)
    all += looks;
  if (all < kSleepsJudged || 2 * all <= looks_) return std::nullopt;
  return std::ranges::max_element(sleeps_, {}, &decltype(sleeps_)::value_type::second)->first;
}

} // namespace switchyard::host
