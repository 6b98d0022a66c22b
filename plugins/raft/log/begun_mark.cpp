#include <plugins/raft/log/begun_mark.hpp>
#include <plugins/raft/log/segment.hpp>

#include <algorithm>

namespace switchyard::raft {
namespace {

constexpr std::string_view kMarkPrefix = "begun-";

/// 0 for a name that is no mark's.
std::uint32_t number_of_mark(const std::string& name) {
  if (!name.starts_with(kMarkPrefix)) return 0;
  return segment_number(name.substr(kMarkPrefix.size()) + ".log").value_or(0);
}

} // namespace

std::string begun_mark_name(std::uint32_t number) {
  const auto segment = segment_name(number);
  return std::string{kMarkPrefix} + segment.substr(0, segment.find('.'));
}

std::uint32_t marked_as_begun(const std::vector<std::string>& names) {
  std::uint32_t highest = 0;
  for (const auto& name : names)
    highest = std::max(highest, number_of_mark(name));
  return highest;
}

boost::system::result<void> mark_as_begun(Disk& disk, std::uint32_t number) {
  if (const auto made = disk.open(begun_mark_name(number)); !made) return made.error();
  const auto names = disk.list();
  if (!names) return names.error();
  for (const auto& name : *names) {
    if (const auto its = number_of_mark(name); its == 0 || its == number) continue;
    if (const auto removed = disk.remove(name); !removed) return removed;
  }
  return {};
}

} // namespace switchyard::raft
