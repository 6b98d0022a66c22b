#pragma once

#include <switchyard/raft/consensus.h>

#include <plugins/catalog/machine/command.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/store/store.hpp>

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace switchyard::catalog {

/// Applies one command of the log. What it returns is a Result. Throws Failure when this server
/// cannot go on: its state would be another one than the others'. One thread.
[[nodiscard]] std::string apply(
    Changes& transaction,
    std::uint64_t index,
    std::span<const std::byte> command,
    const sessions::Delayed& delayed);

/// Applies the entries of the log in their order; those that have a part of a command each are one
/// once the last is there. Returns a result for each, an empty one for a part before the last.
/// Once results take `results_bytes`, further large ones are refusals: a short command can have a
/// long result, and nobody waits for those of a log that is applied again. Throws as apply does.
[[nodiscard]] std::vector<std::string> apply_all(
    Changes& transaction,
    std::span<const sy_raft_entry> entries,
    const sessions::Delayed& delayed,
    std::size_t results_bytes = 256U << 20);

} // namespace switchyard::catalog
