#pragma once

#include <switchyard/commands.h>

#include <string_view>

namespace switchyard::raft {

inline constexpr std::string_view kCommands = "switchyard.raft.commands/1";

/// What `switchyard cluster …` asks beside the consensus interface. Shapes: README.md.
[[nodiscard]] const sy_commands& commands_table() noexcept;

} // namespace switchyard::raft
