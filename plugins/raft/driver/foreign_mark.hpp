#pragma once

#include <plugins/raft/log/disk.hpp>

#include <string>

namespace switchyard::raft {

/// That a state machine which has applied so much was made from another log. It shows only while
/// this log is shorter, or as it is overwritten, so an empty file remembers it. Blocks; a disk that
/// fails remembers nothing.
class ForeignMark {
public:
  ForeignMark(Disk& disk, std::uint64_t applied)
      : disk_{disk}, name_{kPrefix + std::to_string(applied)} {}

  [[nodiscard]] const std::string& name() const noexcept { return name_; }

  [[nodiscard]] boost::system::result<bool> is_there() const { return disk_.has(name_); }

  void make() const {
    if (disk_.open(name_)) static_cast<void>(disk_.sync());
  }

  /// Those of all indexes: a state machine of this log is going to pass them.
  void remove_all() const {
    const auto names = disk_.list();
    if (!names) return;
    for (const auto& name : *names) {
      if (name.starts_with(kPrefix) && disk_.remove(name)) static_cast<void>(disk_.sync());
    }
  }

private:
  static constexpr const char* kPrefix = "foreign-";

  Disk& disk_;
  const std::string name_;
};

} // namespace switchyard::raft
