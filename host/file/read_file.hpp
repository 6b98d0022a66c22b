#pragma once

#include <boost/system/result.hpp>

#include <cstddef>
#include <string>

namespace switchyard::host {

/// All that a file or a pipe holds. Fails with what the system says, where the iterator of a stream
/// would throw; with EFBIG beyond `bytes_max`, which is by default as much as a plugin may have.
[[nodiscard]] boost::system::result<std::string>
read_file(const std::string& path, std::size_t bytes_max = std::size_t{1} << 30);

} // namespace switchyard::host
