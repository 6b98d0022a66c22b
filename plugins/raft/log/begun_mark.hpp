// An empty file whose name says which segment was begun last: without it, a log whose last segments
// have been removed or emptied looks like a shorter one. It may be behind, or missing, never ahead.
#pragma once

#include <plugins/raft/log/disk.hpp>

namespace switchyard::raft {

/// "begun-0000000000000001"; not like a segment's, for it is to outlast `rm *.log*`.
[[nodiscard]] std::string begun_mark_name(std::uint32_t number);

/// The highest number that a mark among `names` has; 0 without one.
[[nodiscard]] std::uint32_t marked_as_begun(const std::vector<std::string>& names);

/// Once that segment is durable with its header and its name. Removes the marks before it.
[[nodiscard]] boost::system::result<void> mark_as_begun(Disk& disk, std::uint32_t number);

} // namespace switchyard::raft
