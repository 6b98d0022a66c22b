#pragma once

#include <cstdint>
#include <string>

// The databases in a catalog's directory are `state-N`, and the file `current` says which counts.
namespace switchyard::catalog {

/// The name of the one that counts, which need not be there yet; the others are removed. Throws
/// Failure, and removes nothing, where there are several and `current` names none of them.
[[nodiscard]] std::string open_current(const std::string& directory);

/// From its return on `name` counts, also after a loss of power. Throws Failure.
void write_current(const std::string& directory, const std::string& name);

/// The N of its name.
[[nodiscard]] std::uint64_t state_number(const std::string& name);

/// The name for a state that is to take the place of `name`.
[[nodiscard]] std::string next_state(const std::string& name);

} // namespace switchyard::catalog
