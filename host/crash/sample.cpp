#include <host/crash/sample.hpp>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <sstream>
#include <thread>
#include <unistd.h>

namespace switchyard::host {

namespace {

using namespace std::chrono_literals;

constexpr auto kAnswerLimit = 500ms;

std::atomic<pid_t> asked{0}; // who takes it out decides: the handler answers, the asker gives up
std::atomic<bool> answered{false};
std::optional<CodePlace> answer;

void tell_place(int, siginfo_t*, void* context) {
  if (auto self = ::gettid(); !asked.compare_exchange_strong(self, 0)) return;
  const auto error = errno;
  answer = place_of(*static_cast<const ucontext_t*>(context));
  errno = error;
  answered = true;
}

} // namespace

std::optional<CodePlace> sample(pid_t thread) {
  struct sigaction action {};

  action.sa_sigaction = &tell_place;
  action.sa_flags = SA_SIGINFO | SA_RESTART | SA_ONSTACK;
  sigemptyset(&action.sa_mask);
  ::sigaction(SIGURG, &action, nullptr);

  answered = false;
  asked = thread;
  ::tgkill(::getpid(), thread, SIGURG);
  const auto deadline = std::chrono::steady_clock::now() + kAnswerLimit;
  while (!answered) {
    if (std::chrono::steady_clock::now() >= deadline && asked.exchange(0) != 0) return std::nullopt;
    std::this_thread::sleep_for(1ms);
  }
  return answer;
}

void allow_sampling() noexcept {
  sigset_t urgent;
  sigemptyset(&urgent);
  sigaddset(&urgent, SIGURG);
  ::pthread_sigmask(SIG_UNBLOCK, &urgent, nullptr);
}

std::string to_string(const CodePlace& place) {
  std::ostringstream text;
  text << "plugin " << place.plugin.data() << " generation " << place.generation << " at offset 0x"
       << std::hex << place.offset;
  return text.str();
}

} // namespace switchyard::host
