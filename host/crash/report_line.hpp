#pragma once

#include <host/crash/boundary.hpp>
#include <host/crash/loaded_code.hpp>

#include <sys/syscall.h>

#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <poll.h>
#include <pthread.h>
#include <string_view>
#include <unistd.h>

namespace switchyard::host {

/// Text put together without memory, for signal handlers; source: signal-safety(7). It is written
/// by bare system calls: at libc's, a thread that is being cancelled would unwind (pthreads(7)).
class ReportLine {
public:
  static constexpr std::size_t kSizeMax = 1024; ///< bytes; what goes beyond is left out

  ReportLine& operator<<(std::string_view text) noexcept {
    size_ += text.copy(text_ + size_, sizeof text_ - size_);
    return *this;
  }

  ReportLine& operator<<(std::uint64_t number) noexcept { return add(number, 10); }

  ReportLine& hex(std::uint64_t number) noexcept { return (*this << "0x").add(number, 16); }

  ReportLine& operator<<(const CodePlace& place) noexcept {
    *this << (place.called ? " in a call of plugin " : " in plugin ") << place.plugin.data()
          << " generation " << place.generation << " at offset ";
    return hex(place.offset) << " sha256=" << place.sha256.data();
  }

  /// Adds the name of the calling thread.
  ReportLine& thread() noexcept {
    char name[16] = "";
    ::pthread_getname_np(::pthread_self(), name, sizeof name);
    return *this << " thread=" << name;
  }

  /// Ends the line with the call into a plugin that is under way on the calling thread.
  ReportLine& last_call() noexcept {
    const std::string_view function = current_boundary.function.load();
    if (function.empty()) return *this << "; no call into a plugin was under way on this thread\n";
    return *this << "; last call into a plugin: " << function << " of plugin "
                 << current_boundary.plugin.load() << "\n";
  }

  void write_to(int descriptor) const noexcept {
    ::syscall(SYS_write, descriptor, text_, size_); // nobody is left to tell
  }

  /// To standard error, if that has room within `limit`: its reader may have stopped. Else false.
  bool say(std::chrono::milliseconds limit) const noexcept {
    pollfd room{STDERR_FILENO, POLLOUT, 0};
    timespec left{limit.count() / 1000, limit.count() % 1000 * 1'000'000};
    if (::syscall(SYS_ppoll, &room, 1, &left, nullptr, 0) <= 0) return false;
    write_to(STDERR_FILENO);
    return true;
  }

private:
  ReportLine& add(std::uint64_t number, int base) noexcept {
    char digits[24];
    const auto end = std::to_chars(digits, digits + sizeof digits, number, base).ptr;
    return *this << std::string_view{digits, static_cast<std::size_t>(end - digits)};
  }

  char text_[kSizeMax];
  std::size_t size_ = 0;
};

} // namespace switchyard::host
