#include "sink.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <fcntl.h>
#include <poll.h>
#include <string>
#include <unistd.h>

namespace switchyard::host {
namespace {

/// By level, from trace to critical. Source: ECMA-48, 8.3.117.
constexpr std::array<std::string_view, spdlog::level::n_levels> kColours{
    "\033[37m", "\033[36m", "\033[32m", "\033[33;1m", "\033[31;1m", "\033[41;1m", ""};
constexpr std::string_view kNoColour = "\033[m";

/// A terminal that polls as writable may have room for one byte only. O_NONBLOCK on the descriptor
/// itself would hold for the shell as well.
int open_terminal(int descriptor) {
  if (::isatty(descriptor) != 1) return -1;
  const auto path = "/proc/self/fd/" + std::to_string(descriptor);
  return ::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

} // namespace

Sink::Sink(int descriptor, bool coloured, std::chrono::milliseconds patience)
    : terminal_{open_terminal(descriptor)},
      descriptor_{terminal_ >= 0 ? terminal_ : descriptor},
      coloured_{coloured},
      patience_{patience} {}

Sink::~Sink() {
  if (terminal_ >= 0) ::close(terminal_);
}

void Sink::sink_it_(const spdlog::details::log_msg& message) {
  if (tell_loss() && write(message)) return;
  ++lost_;
  ++untold_;
}

bool Sink::tell_loss() {
  if (untold_ == 0) return true;
  if (within_line_ && !write("\n")) return false;
  const auto text = "standard error took no more: lines are lost count=" + std::to_string(untold_);
  if (!write(spdlog::details::log_msg{"log", spdlog::level::warn, text})) return false;
  untold_ = 0;
  return true;
}

bool Sink::write(const spdlog::details::log_msg& message) {
  spdlog::memory_buf_t formatted;
  formatter_->format(message, formatted);
  std::string line{formatted.data(), formatted.size()};
  if (coloured_) {
    line.insert(message.color_range_end, kNoColour);
    line.insert(message.color_range_start, kColours[static_cast<std::size_t>(message.level)]);
  }
  return write(line);
}

bool Sink::write(std::string_view text) {
  using Clock = std::chrono::steady_clock;
  const auto until = untold_ == 0 ? Clock::now() + patience_ : Clock::now();
  while (!text.empty()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now()).count();
    pollfd room{descriptor_, POLLOUT, 0};
    const int ready = ::poll(&room, 1, left > 0 ? static_cast<int>(left) : 0);
    if (ready == 0) return false;
    // A pipe that is writable takes so much without waiting. Source: pipe(7).
    const auto size = std::min<std::size_t>(text.size(), PIPE_BUF);
    const auto written = ready > 0 ? ::write(descriptor_, text.data(), size) : -1;
    if (written > 0) {
      within_line_ = text[static_cast<std::size_t>(written) - 1] != '\n';
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (left <= 0 || (errno != EINTR && errno != EAGAIN)) {
      return false;
    }
  }
  return true;
}

} // namespace switchyard::host
