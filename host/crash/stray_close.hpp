#pragma once

namespace switchyard::host {

/// From now on a close(2) of a descriptor that is not open writes a line to standard error, one a
/// minute at most: by whom, and where. Had the number been given out again meanwhile, that call
/// would have ended a connection or a file of somebody else without a trace. The line begins with
/// `prefix`, a literal.
void tell_stray_closes(const char* prefix = "") noexcept;

} // namespace switchyard::host
