#pragma once

#include <array>
#include <csignal>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace switchyard::host {

inline constexpr std::array kFatalSignals{
    SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS};

/// What a fatal signal left behind of the process that it ended.
struct CrashRecord {
  std::string plugin; ///< whose code ran; empty: none could be told
  std::uint32_t generation = 0;
  std::string sha256;
  int signal = 0;
  std::string function; ///< the call of the host into a plugin that was under way; may be empty

  friend bool operator==(const CrashRecord&, const CrashRecord&) = default;
};

/// From now on kFatalSignals write a line to standard error and a record to `file`, whose former
/// contents are lost, before they end the process as they would have: by the same signal, at the
/// same instruction, with the same core. False when `file` cannot be made: then there is only the
/// line. That begins with `prefix`, a literal.
[[nodiscard]] bool install_crash_box(const std::string& file, const char* prefix = "");

/// After install_crash_box(). From now on exit() and quick_exit(), which only a plugin calls, end
/// in SIGABRT: but for that of a thread which has said allow_exit().
void make_exit_a_crash();
void allow_exit() noexcept;

/// The record that a process before this one has left in `file`. Nothing when it has not crashed.
[[nodiscard]] std::optional<CrashRecord> read_crash_record(const std::string& file);

/// The text of a record. Pure; anything but what a crash writes gives nothing.
[[nodiscard]] std::optional<CrashRecord> parse_crash_record(std::string_view text);

} // namespace switchyard::host
