#pragma once

#include <host/crash/loaded_code.hpp>

#include <sys/types.h>

#include <optional>
#include <string>

namespace switchyard::host {

/// Where a thread of this process is now, as a crash there would tell it. The thread is interrupted
/// with SIGURG: what signal(7) does not restart, a sleep or a poll, ends with EINTR. Nothing when
/// it is in no plugin, or takes no signal for half a second. One thread at a time.
[[nodiscard]] std::optional<CodePlace> sample(pid_t thread);

/// Lets this thread be sampled, which has begun with signals blocked.
void allow_sampling() noexcept;

/// "plugin echo generation 2 at offset 0x11a4"
[[nodiscard]] std::string to_string(const CodePlace& place);

} // namespace switchyard::host
