#pragma once

#include <host/reload/draft.hpp>

#include <cstdint>

namespace switchyard::host {

/// What becomes of versions that `plugin swap` has put in the place of those in the file.
enum class Swapped : std::uint8_t {
  Ask,     ///< a reload is refused when there are any
  Keep,    ///< they go on
  Discard, ///< the file holds again
};

/// Reads the configuration file anew, and finds what differs from the one in force. Fails for a
/// file that is not sound, for what cannot change while the server runs, and for versions that
/// `swapped` leaves open. Changes nothing but `draft`.
[[nodiscard]] ReloadFault read_next(ReloadDraft& draft, Swapped swapped);

} // namespace switchyard::host
