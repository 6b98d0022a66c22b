#pragma once

#include <boost/system/result.hpp>

#include <climits>
#include <cstddef>
#include <functional>
#include <string>

namespace switchyard::host {

/// Runs `work` in a child process whose TMPDIR is a new directory, and removes that however the
/// child ends. Its exit code; when a signal has ended it, this process ends by the same. A sentence
/// when it could not be begun, as when the path would have more than `path_max` bytes. Only in a
/// process that has no other thread.
[[nodiscard]] boost::system::result<int, std::string>
in_scratch(const std::function<int()>& work, std::size_t path_max = PATH_MAX);

} // namespace switchyard::host
