#include <host/check/scratch.hpp>

#include <sys/prctl.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <unistd.h>

namespace switchyard::host {

namespace fs = std::filesystem;

namespace {

/// Its status, as waitpid(2) has it. The others of `signals`, which are blocked, are passed on.
int attend(pid_t child, const sigset_t& signals) {
  int status = 0;
  while (::waitpid(child, &status, WNOHANG) == 0) {
    const int signal = ::sigwaitinfo(&signals, nullptr);
    if (signal > 0 && signal != SIGCHLD) ::kill(child, signal);
  }
  return status;
}

} // namespace

boost::system::result<int, std::string>
in_scratch(const std::function<int()>& work, std::size_t path_max) {
  std::error_code error;
  auto path = fs::temp_directory_path(error);
  if (!error) path = fs::absolute(path, error);
  auto directory = (path / "switchyard-check-XXXXXX").string();
  if (directory.size() > path_max) error = std::make_error_code(std::errc::filename_too_long);
  if (!error && ::mkdtemp(directory.data()) == nullptr) error = {errno, std::generic_category()};
  if (error) return "no temporary directory can be made (TMPDIR says where): " + error.message();

  sigset_t signals;
  sigset_t before;
  sigemptyset(&signals);
  for (const int signal : {SIGCHLD, SIGINT, SIGQUIT, SIGTERM, SIGHUP})
    sigaddset(&signals, signal);
  ::pthread_sigmask(SIG_BLOCK, &signals, &before);
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(EXIT_FAILURE);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    ::setenv("TMPDIR", directory.c_str(), 1);
    std::exit(work());
  }
  const std::error_code unborn{child < 0 ? errno : 0, std::generic_category()};
  const int status = unborn ? 0 : attend(child, signals);
  fs::remove_all(directory, error);
  if (error) fs::remove_all(directory, error); // a server was still dying in it
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (unborn) return "no process can be made: " + unborn.message();
  if (WIFSIGNALED(status)) std::raise(WTERMSIG(status));
  return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE;
}

} // namespace switchyard::host
