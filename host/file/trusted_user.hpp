#pragma once

#include <sys/stat.h>

#include <optional>
#include <string>
#include <unistd.h>

namespace switchyard::host {

/// Whether `user` may have a say in what a server runs: root, and the user `serving` who runs it.
[[nodiscard]] inline bool is_trusted_user(uid_t user, uid_t serving = ::geteuid()) noexcept {
  return user == 0 || user == serving;
}

/// Who has made `name`, be it a symbolic link; nothing: it is not there, or out of reach.
[[nodiscard]] inline std::optional<uid_t> owner_of(const std::string& name) noexcept {
  struct stat found {};

  return ::lstat(name.c_str(), &found) == 0 ? std::optional{found.st_uid} : std::nullopt;
}

} // namespace switchyard::host
