#pragma once

#include <cstdint>

namespace switchyard::host {

/// What became of the connections of a generation, or of its calls.
struct Account {
  std::uint64_t taken = 0;
  std::uint64_t failed = 0; ///< by its own fault: sdk/ABI.md, "Being taken back"

  /// What has been added since `earlier`.
  [[nodiscard]] Account since(const Account& earlier) const noexcept {
    return {taken - earlier.taken, failed - earlier.failed};
  }
};

} // namespace switchyard::host
