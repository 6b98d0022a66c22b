#pragma once

#include <host/config/config.hpp>
#include <host/config/config_error.hpp>

#include <string>
#include <vector>

namespace switchyard::host {

/// Appends what is wrong between settings that are each right by themselves. Pure.
void check_rules(const Config& config, std::vector<Problem>& problems);

/// What is allowed and likely not meant, a sentence each. Pure.
[[nodiscard]] std::vector<std::string> doubts(const Config& config);

} // namespace switchyard::host
