#include <host/plugin/child_process.hpp>

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <fcntl.h>
#include <mutex>
#include <poll.h>
#include <sched.h>
#include <spawn.h>
#include <unistd.h>
#include <vector>

extern "C" { // glibc 2.36 forgot to say so
#include <sys/pidfd.h>
}

namespace switchyard::host {
namespace {

/// Above everything that a child is given a number for.
constexpr int kFirstFree = 10;

/// A third of the share that others have of a busy processor (sched(7)). Not less: a trial has its
/// time limits on a machine that is overloaded, too.
constexpr int kNicer = 5;

/// For the end of one that was killed; a debugger, the freezer or a disk may hold it for ever.
constexpr std::chrono::milliseconds kReapLimit{500};

/// False while it is still to be waited for.
bool reap(pid_t process, int& status) {
  return ::waitpid(process, &status, WNOHANG) != 0;
}

/// Reaps those that were `held` before and have ended since; 0: no other one is.
void reap_later(pid_t held) {
  static std::mutex mutex;
  static auto& all = *new std::vector<pid_t>; // a thread may come here while the process exits
  const std::lock_guard lock{mutex};
  int status = 0;
  std::erase_if(all, [&](pid_t process) { return reap(process, status); });
  if (held != 0) all.push_back(held);
}

} // namespace

FileDescriptor ChildProcess::moved_up(int number) {
  if (number < 0) return {};
  const FileDescriptor low{number};
  return FileDescriptor{::fcntl(number, F_DUPFD_CLOEXEC, kFirstFree)};
}

int ChildProcess::start(
    const std::string& program, std::string_view command, std::span<const int> files) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  int number = 0;
  for (const int file : files)
    posix_spawn_file_actions_adddup2(&actions, file, number++);
  posix_spawn_file_actions_addclosefrom_np(&actions, number);

  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setflags(
      &attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);

  std::string name{"switchyard"};
  std::string word{command};
  std::array<char*, 3> argv{name.data(), word.data(), nullptr};
  const auto error =
      ::posix_spawn(&process_, program.c_str(), &actions, &attributes, argv.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) {
    process_ = 0;
    return error;
  }
  ended_ = FileDescriptor{::pidfd_open(process_, 0)};
  return ended_.open() ? 0 : errno;
}

bool ChildProcess::has_ended() const {
  pollfd ended{ended_.get(), POLLIN, 0};
  return ended_.open() && ::poll(&ended, 1, 0) == 1;
}

int ChildProcess::end() {
  if (process_ == 0) return 0;
  // Not reaped yet, so the number is still its own, and its group's.
  if (!has_ended()) ::kill(process_, SIGKILL);
  ::kill(-process_, SIGKILL);
  int status = W_EXITCODE(0, SIGKILL);
  const auto limit = std::chrono::steady_clock::now() + kReapLimit;
  auto reaped = reap(process_, status);
  while (!reaped && std::chrono::steady_clock::now() < limit) {
    pollfd ends{has_ended() ? -1 : ended_.get(), POLLIN, 0}; // a tracer hears of it before us
    ::poll(&ends, 1, 1);
    reaped = reap(process_, status);
  }
  reap_later(reaped ? 0 : process_);
  process_ = 0;
  ended_ = FileDescriptor{};
  return status;
}

void give_way_to_the_server() noexcept {
  // A nice value means nothing under these, and a trial that spins would keep its processor.
  if (const auto policy = ::sched_getscheduler(0); policy == SCHED_FIFO || policy == SCHED_RR) {
    const sched_param none{};
    ::sched_setscheduler(0, SCHED_OTHER, &none);
  }
  ::setpriority(PRIO_PROCESS, 0, ::getpriority(PRIO_PROCESS, 0) + kNicer);
}

ChildPipe ChildPipe::make() {
  std::array<int, 2> ends{-1, -1};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {};
  ChildPipe pipe{ChildProcess::moved_up(ends[0]), ChildProcess::moved_up(ends[1])};
  if (!pipe.reader.open() || !pipe.writer.open()) return {};
  ::fcntl(pipe.reader.get(), F_SETFL, O_NONBLOCK);
  return pipe;
}

FileDescriptor file_of(std::string_view text) {
  auto file = ChildProcess::moved_up(::memfd_create("request", MFD_CLOEXEC));
  if (!file.open()) return file;
  if (::pwrite(file.get(), text.data(), text.size(), 0) != static_cast<ssize_t>(text.size())) {
    return FileDescriptor{};
  }
  return file;
}

} // namespace switchyard::host
