#include <host/crash/boundary.hpp>
#include <host/crash/crash_box.hpp>
#include <host/crash/loaded_code.hpp>
#include <host/crash/report_line.hpp>

#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <dlfcn.h>
#include <fcntl.h>
#include <fstream>
#include <ucontext.h>
#include <unistd.h>

namespace switchyard::host {

namespace {

constexpr std::size_t kRecordMax = ReportLine::kSizeMax;
/// A reader that has stopped is not to keep the process alive, with its sockets.
constexpr std::chrono::milliseconds kReaderLimit{500};

std::array<struct sigaction, 65> before; // what the handler gives way to
std::atomic<int> record{-1};
std::atomic<pid_t> process{0}; // a child that a plugin forks has the handler too
std::atomic<const char*> line_prefix{""};
std::atomic<bool> reporting{false};
std::atomic<bool> goes_on{false}; // the process is not to exit
thread_local constinit bool ending = false;

std::string_view name_of(int signal) noexcept {
  switch (signal) {
  case SIGSEGV: return "SIGSEGV";
  case SIGBUS: return "SIGBUS";
  case SIGFPE: return "SIGFPE";
  case SIGILL: return "SIGILL";
  case SIGABRT: return "SIGABRT";
  case SIGSYS: return "SIGSYS";
  default: return "SIGTRAP";
  }
}

/// A signal that is `sent` by another process says nothing of the code that it has met.
void report(int signal, bool sent, const ucontext_t& context) noexcept {
  const auto found = sent ? std::nullopt : place_of(context);
  const auto place = found.value_or(CodePlace{});

  ReportLine line;
  line << line_prefix.load() << "switchyard: crashed signal=" << static_cast<std::uint64_t>(signal)
       << " (" << name_of(signal) << ")";
  line.thread();
  if (found) {
    line << place;
  } else if (sent) {
    line << " sent by another process";
  } else {
    line << " outside of every plugin at ";
    line.hex(program_counter(context));
  }
  line.last_call();

  ReportLine kept;
  kept << "plugin=" << place.plugin.data() << " generation=" << place.generation
       << " sha256=" << place.sha256.data() << " signal=" << static_cast<std::uint64_t>(signal)
       << " function=" << current_boundary.function.load() << "\n";
  kept.write_to(record);
  line.say(kReaderLimit);
}

/// The first process of a container outlives a signal that is only sent (pid_namespaces(7)).
[[noreturn]] void end_by_a_fault() noexcept {
  for (const int of_a_trap : {SIGILL, SIGTRAP})
    std::signal(of_a_trap, SIG_DFL);
  __builtin_trap();
}

void handle(int signal, siginfo_t* info, void* context) {
  leave_faulting_search();
  const auto ours = ::getpid() == process; // a child of vfork() has this very `reporting`
  if (ours && !reporting.exchange(true)) {
    const auto sent = info->si_code <= 0 && info->si_pid != process;
    report(signal, sent, *static_cast<const ucontext_t*>(context));
  } else if (ours) {
    // Another thread writes its report, which this one would end with the process.
    const timespec report_limit{1, 0};
    ::nanosleep(&report_limit, nullptr);
  }
  // As if this had not been here: the instruction is met again, or the signal sent again. A
  // breakpoint and a system call that a filter has refused lie behind the program counter.
  ::sigaction(signal, &before[static_cast<std::size_t>(signal)], nullptr);
  if (info->si_code > 0 && signal != SIGTRAP && signal != SIGSYS) return;
  if (::getpid() == 1) end_by_a_fault();
  ::raise(signal);
}

void refuse_exit() noexcept {
  if (!goes_on || ::getpid() != process || ending) return;
  ReportLine line;
  line << line_prefix.load() << "switchyard: exit() was called while the server was to go on\n";
  line.say(kReaderLimit);
  std::abort();
}

} // namespace

bool install_crash_box(const std::string& file, const char* prefix) {
  line_prefix = prefix;
  const int made =
      ::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
  static_cast<void>(::fallocate(made, FALLOC_FL_KEEP_SIZE, 0, kRecordMax)); // the disk may fill
  if (const int old = record.exchange(made); old >= 0) ::close(old);
  process = ::getpid();

  struct sigaction action {};

  action.sa_sigaction = &handle;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  sigemptyset(&action.sa_mask);
  for (const int signal : kFatalSignals)
    ::sigaction(signal, &action, &before[static_cast<std::size_t>(signal)]);
  return made >= 0;
}

void allow_exit() noexcept {
  ending = true;
}

void make_exit_a_crash() {
  goes_on = true;
  // libc's own calls, as that of err(3), do not come to our exit().
  static_cast<void>(std::atexit(&refuse_exit));
  static_cast<void>(std::at_quick_exit(&refuse_exit));
}

std::optional<CrashRecord> parse_crash_record(std::string_view text) {
  CrashRecord crash;
  const auto field = [&text](std::string_view key, std::string_view end) {
    const auto begins = text.starts_with(key);
    text.remove_prefix(begins ? key.size() : text.size());
    const auto size = text.find(end);
    if (!begins || size == text.npos) {
      text = {};
      return std::optional<std::string>{};
    }
    std::optional<std::string> value{text.substr(0, size)};
    text.remove_prefix(size + end.size());
    return value;
  };
  const auto number = [](const std::optional<std::string>& digits, auto& into) {
    if (!digits) return false;
    const auto [end, error] =
        std::from_chars(digits->data(), digits->data() + digits->size(), into);
    return error == std::errc{} && end == digits->data() + digits->size();
  };
  const auto plugin = field("plugin=", " ");
  const auto generation = field("generation=", " ");
  const auto sha256 = field("sha256=", " ");
  const auto signal = field("signal=", " ");
  const auto function = field("function=", "\n");
  if (!function || !text.empty() || !number(generation, crash.generation) ||
      !number(signal, crash.signal))
    return std::nullopt;
  crash.plugin = *plugin;
  crash.sha256 = *sha256;
  crash.function = *function;
  return crash;
}

std::optional<CrashRecord> read_crash_record(const std::string& file) {
  std::ifstream input{file, std::ios::binary};
  std::string text(kRecordMax, '\0');
  input.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(input.gcount()));
  return parse_crash_record(text);
}

} // namespace switchyard::host

/// In front of libc's, which runs the static destructors of all plugins before any handler of ours:
/// one of them would crash in the place of who has called, or wait for its threads for ever.
extern "C" [[gnu::visibility("default")]] void exit(int status) noexcept {
  switchyard::host::refuse_exit();
  reinterpret_cast<decltype(&exit)>(::dlsym(RTLD_NEXT, "exit"))(status);
  __builtin_unreachable();
}
