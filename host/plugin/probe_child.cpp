#include <host/crash/crash_box.hpp>
#include <host/crash/loaded_code.hpp>
#include <host/crash/signal_stack.hpp>
#include <host/plugin/child_process.hpp>
#include <host/plugin/descriptor.hpp>
#include <host/plugin/library.hpp>
#include <host/plugin/manifest.hpp>
#include <host/plugin/probe_child.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <sys/prctl.h>
#include <sys/resource.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <string>
#include <unistd.h>

namespace switchyard::host {
namespace {

namespace json = boost::json;

std::string read_all(int from) {
  std::string text;
  std::array<char, 4096> buffer{};
  for (;;) {
    const auto got = ::read(from, buffer.data(), buffer.size());
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return text;
    text.append(buffer.data(), static_cast<std::size_t>(got));
  }
}

void write_answer(std::string_view rest) noexcept {
  while (!rest.empty()) {
    const auto written = ::write(kProbeAnswer, rest.data(), rest.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) ::_exit(1); // nobody listens
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
}

void say(const json::object& line) {
  write_answer(json::serialize(line) + '\n');
}

std::string tried; // path of the copy

/// The heap may be what is broken. Should the loader be, the process dies of that instead.
void tell_offset(int signal, siginfo_t*, void* context) {
  leave_faulting_search();
  const auto [code, offset] = Library::code_of(tried);
  const LoadedCode known{code.data(), code.size(), offset, {}, 0, {}};
  if (const auto place = place_of(*static_cast<const ucontext_t*>(context))) {
    std::array<char, 40> line{};
    std::snprintf(line.data(), line.size(), "{\"offset\":\"0x%zx\"}\n", place->offset);
    write_answer(line.data());
  }
  std::signal(signal, SIG_DFL);
  ::raise(signal);
}

/// A crash says where it is in the plugin, and ends the process by its signal.
void watch_for_crash_in(std::string_view staged) {
  tried = staged;

  struct sigaction action {};

  action.sa_sigaction = &tell_offset;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  sigemptyset(&action.sa_mask);
  for (const int fatal : kFatalSignals)
    ::sigaction(fatal, &action, nullptr);
}

OrRefusal<void> judge(const json::object& request) {
  const auto text = [&](std::string_view key) { return std::string{request.at(key).as_string()}; };
  const auto plugin = text("plugin");
  const auto path = text("path");
  VerifiedPlugin verified{*parse_manifest(text("manifest")), text("manifest"), {}};
  for (const auto& soname : request.at("platform").as_array())
    verified.platform.emplace_back(soname.as_string());
  const bool unloads = request.at("unloads").as_bool();

  say({{"step", "while it was loaded"}});
  auto library = Library::open(plugin, path, text("staged"), verified.platform);
  if (!library) return library.error();
  say({{"step", "while its descriptor was read"}});
  const auto& descriptor = library->descriptor();
  if (!unloads) library->retain();
  if (auto judged = check_descriptor(plugin, path, descriptor, verified); !judged) return judged;
  say({{"step", "in check_config()"}});
  auto judged = check_config(plugin, text("config_place"), descriptor, text("config"));
  if (unloads) say({{"step", "while it was unloaded"}});
  return judged;
}

} // namespace

void run_probe() {
  // It leaves no core file, nor does it outlive the host.
  const rlimit none{0, 0};
  ::setrlimit(RLIMIT_CORE, &none);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  give_way_to_the_server();

  // A path is bytes; it comes back as what it was.
  const auto request = json::parse(read_all(STDIN_FILENO), {}, {.allow_invalid_utf8 = true});
  const SignalStack for_crashes;
  watch_for_crash_in(request.at("staged").as_string());
  const auto judged = judge(request.as_object());
  if (judged) {
    say({{"verdict", "taken"}});
  } else {
    say(
        {{"verdict", "refused"},
         {"code", static_cast<unsigned>(judged.error().code)},
         {"text", judged.error().text}});
  }
  ::_exit(0);
}

} // namespace switchyard::host
