#pragma once

#include <fcntl.h>
#include <initializer_list>
#include <unistd.h>

namespace switchyard::host {

/// Keeps the numbers of standard streams that the launcher has closed from the next file or socket,
/// into which all that is printed would go. Writing to them fails as before. Before any is opened.
inline void hold_closed_standard_streams() noexcept {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) < 0) ::open("/dev/null", O_RDONLY); // gets the lowest number
  }
}

} // namespace switchyard::host
