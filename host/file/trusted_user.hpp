#pragma once

#include <unistd.h>

namespace switchyard::host {

/// Whether `user` may have a say in what a server runs: root, and the user `serving` who runs it.
[[nodiscard]] inline bool is_trusted_user(uid_t user, uid_t serving = ::geteuid()) noexcept {
  return user == 0 || user == serving;
}

} // namespace switchyard::host
