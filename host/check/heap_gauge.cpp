#include <host/check/heap_gauge.hpp>
#include <host/control/client.hpp>
#include <host/control/socket_address.hpp>
#include <host/file/file_descriptor.hpp>
#include <host/services/signals_blocked.hpp>

#include <array>
#include <chrono>
#include <cstdlib>
#include <malloc.h>
#include <system_error>
#include <thread>
#include <unistd.h>

namespace switchyard::host {
namespace {

constexpr const char* kGaugesVariable = "SWITCHYARD_HEAP_GAUGES";
constexpr std::chrono::seconds kGaugeLimit{10};

std::string gauge_path(const std::string& directory, pid_t process) {
  return directory + "/heap." + std::to_string(process);
}

/// A line for a line, as on the control socket. Only the checker comes here.
void answer_for_heap(const FileDescriptor& listening) {
  for (;;) {
    const FileDescriptor asking{::accept4(listening.get(), nullptr, nullptr, SOCK_CLOEXEC)};
    if (!asking.open()) return;
    std::array<char, 64> request{};
    if (::recv(asking.get(), request.data(), request.size(), 0) <= 0) continue;
    const auto heap =
        ::mallinfo2(); // of all arenas, and of the blocks that are mapped by themselves
    const auto answer = R"({"allocated":)" + std::to_string(heap.uordblks + heap.hblkhd) + "}\n";
    ::send(asking.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
  }
}

} // namespace

void offer_heap_gauges(const std::string& directory) {
  ::setenv(kGaugesVariable, directory.c_str(), 1);
  inherit_heap_gauge();
}

void inherit_heap_gauge() {
  const auto* directory = ::secure_getenv(kGaugesVariable);
  if (directory == nullptr) return;
  const auto path = gauge_path(directory, ::getpid());
  const auto address = socket_address(path);
  if (!address) return;   // the control socket's path is longer, and is refused with a sentence
  ::unlink(path.c_str()); // of an earlier process with this number
  FileDescriptor listening{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  if (::bind(listening.get(), address->get(), sizeof address->value) != 0 ||
      ::listen(listening.get(), 1) != 0)
    return;
  const SignalsBlocked blocked;
  try {
    std::thread{answer_for_heap, std::move(listening)}.detach();
  } catch (const std::system_error&) { // an abort would be held against the plugin
  }
}

std::uint64_t read_heap_gauge(const std::string& directory, pid_t process) {
  const auto answer = ask(gauge_path(directory, process), {}, kGaugeLimit);
  return answer ? answer->at("allocated").to_number<std::uint64_t>() : 0;
}

} // namespace switchyard::host
