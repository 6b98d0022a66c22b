#pragma once

#include <filesystem>
#include <system_error>

namespace switchyard::host {

/// `path` as a process in any directory finds it, without "." and "..". Links are followed only up
/// to the last "..", which behind one is not what it looks like; where it leads nowhere, it stays.
/// As it is when the working directory is needed and gone.
[[nodiscard]] inline std::filesystem::path absolute_path(const std::filesystem::path& path) {
  std::error_code unknown;
  const auto absolute = std::filesystem::absolute(path, unknown);
  if (unknown) return path;
  std::filesystem::path found;
  for (const auto& name : absolute) {
    found /= name;
    if (name == "..") found = std::filesystem::canonical(found, unknown);
    if (unknown) return absolute;
  }
  return found.lexically_normal();
}

} // namespace switchyard::host
