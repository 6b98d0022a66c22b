#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::host {

/// What a descriptor is called that leads into the directory of the check.
inline constexpr std::string_view kFileOfTheTrial = "file of the trial";

/// What a process holds, as the kernel says (proc(5)).
struct ProcessState {
  std::vector<std::string> descriptors; ///< what each leads to: "socket", "/tmp/a"; sorted
  std::vector<std::string> threads;     ///< their names, sorted
  std::uint64_t resident = 0;           ///< bytes
};

struct ProcessThread {
  std::string name;
  std::filesystem::path directory; ///< in /proc
};

/// The oldest first; none when the process has gone.
[[nodiscard]] std::vector<ProcessThread> threads_of(pid_t process);

/// Nothing in it when the process has gone.
[[nodiscard]] ProcessState observe(pid_t process);

/// By how many descriptors and threads `after` has grown; that it has fewer of one kind does not
/// count.
[[nodiscard]] std::size_t held_beyond(const ProcessState& before, const ProcessState& after);

/// The members of `after` that are not in `before`, as often as they are more; both sorted.
[[nodiscard]] std::vector<std::string>
added(const std::vector<std::string>& before, const std::vector<std::string>& after);

} // namespace switchyard::host
