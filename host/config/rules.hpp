#pragma once

#include <host/config/config.hpp>
#include <host/config/config_error.hpp>

#include <string>
#include <vector>

namespace switchyard::host {

/// Appends what is wrong between settings that are each right by themselves. Pure.
void check_rules(const Config& config, std::vector<Problem>& problems);

/// The libraries that are the server's own copies in `<data_dir>`, which it removes when it needs
/// them no more. Looks at the directories.
[[nodiscard]] std::vector<Problem> among_the_copies(const Config& config);

/// What is allowed and likely not meant, a sentence each. Pure.
[[nodiscard]] std::vector<std::string> doubts(const Config& config);

} // namespace switchyard::host
