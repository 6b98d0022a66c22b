#include <host/swap/judgement.hpp>

namespace switchyard::host {

bool fails_too_often(
    const Account& fresh,
    const Account& before,
    std::uint32_t errors,
    std::uint64_t least) noexcept {
  if (fresh.taken < least || fresh.failed * 100 <= errors * fresh.taken) return false;
  return fresh.failed * before.taken > 2 * before.failed * fresh.taken || before.taken == 0;
}

} // namespace switchyard::host
