#pragma once

#include <spdlog/sinks/base_sink.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <string_view>

namespace switchyard::host {

/// Writes each line before it returns, so that a crash loses none; but a reader that has stopped
/// does not stop the server. One line waits for it, those behind that do not; they are counted, and
/// the first line that is taken again says how many. Any thread.
class Sink final : public spdlog::sinks::base_sink<std::mutex> {
public:
  /// `descriptor` outlives this. `patience`: how long a line waits.
  Sink(int descriptor, bool coloured, std::chrono::milliseconds patience);
  ~Sink() override;
  Sink(const Sink&) = delete;
  Sink& operator=(const Sink&) = delete;

  /// Lines that were not written whole, since the beginning.
  [[nodiscard]] std::uint64_t lost() const noexcept { return lost_; }

private:
  void sink_it_(const spdlog::details::log_msg& message) override;

  void flush_() override {}

  [[nodiscard]] bool tell_loss();
  [[nodiscard]] bool write(const spdlog::details::log_msg& message);
  [[nodiscard]] bool write(std::string_view text);

  const int terminal_; ///< the same terminal once more, not blocking; -1 for anything else
  const int descriptor_;
  const bool coloured_;
  const std::chrono::milliseconds patience_;
  std::atomic<std::uint64_t> lost_ = 0;
  std::uint64_t untold_ = 0; ///< of those
  bool within_line_ = false;
};

} // namespace switchyard::host
