#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <ucontext.h>

namespace switchyard::host {

/// Where a thread is in the code of a plugin. It has no memory of the heap, for signal handlers.
struct CodePlace {
  using Text = std::array<char, 72>; ///< ends with a zero

  Text plugin{};
  Text sha256{};
  std::uint32_t generation = 0;
  std::size_t offset = 0; ///< for addr2line
  bool called = false;    ///< the thread is in other code, which that one has called
};

/// Who is in memory where, so that a crash can be told to be a plugin's. Any thread; more than 256
/// at once are not remembered.
class LoadedCode {
public:
  /// Its instructions. `offset` is how a report calls `begin`. `plugin` is its name; of longer
  /// texts the beginning is kept.
  LoadedCode(
      const void* begin,
      std::size_t size,
      std::size_t offset,
      std::string_view plugin,
      std::uint32_t generation,
      std::string_view sha256) noexcept;
  ~LoadedCode();
  LoadedCode(LoadedCode&& other) noexcept;
  LoadedCode& operator=(LoadedCode&&) = delete;

  /// It stays in memory for good.
  void stay() noexcept { slot_ = nullptr; }

private:
  void* slot_;
};

/// The instruction at which a signal has met a thread.
[[nodiscard]] std::uintptr_t program_counter(const ucontext_t& context) noexcept;

/// The plugin whose code that is, or else the one that has called it at some depth, as the tables
/// for exceptions tell; without one, what the host has called last (Boundary). For that signal's
/// handler.
[[nodiscard]] std::optional<CodePlace> place_of(const ucontext_t& context) noexcept;

/// The same of the calling thread, which no signal has interrupted.
[[nodiscard]] std::optional<CodePlace> place_of_caller() noexcept;

/// First thing in a handler of SIGSEGV and SIGBUS. Does not return when place_of() has run into the
/// fault, on a stack that is damaged, or has given itself up: that goes on with what it has.
void leave_faulting_search() noexcept;

} // namespace switchyard::host
