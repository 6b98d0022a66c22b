#pragma once

#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

namespace switchyard::host {

/// What is in a directory, as far as that can be read. A range-for over a directory_iterator throws
/// when a read fails, also if that was made with an error code.
[[nodiscard]] inline std::vector<std::filesystem::directory_entry>
read_directory(const std::string& path) {
  std::vector<std::filesystem::directory_entry> entries;
  std::error_code ec;
  for (std::filesystem::directory_iterator at{path, ec}, end; !ec && at != end; at.increment(ec))
    entries.push_back(*at);
  return entries;
}

} // namespace switchyard::host
