#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace switchyard::catalog {

/// Small records that were read lately. Commands come back to the same few (checks, locks, their
/// nodes), and each reads a record before it changes it. Full, it begins anew. One thread.
class RecentRecords {
public:
  static constexpr std::size_t kBytesMax = 1U << 20;
  static constexpr std::size_t kEachBytesMax = 4U << 10; ///< of a key and its record

  /// Null: not known here. Holds until anything else is called.
  [[nodiscard]] const std::string* find(std::string_view key) const {
    const auto found = records_.find(key);
    return found == records_.end() ? nullptr : &found->second;
  }

  /// What has been read under a key that is not known here.
  void add(std::string_view key, std::string_view record) {
    if (key.size() + record.size() > kEachBytesMax) return;
    const auto bytes = kEntryBytes + key.size() + record.size();
    if (bytes_ + bytes > kBytesMax) {
      records_.clear();
      bytes_ = 0;
    }
    records_.emplace(key, record);
    bytes_ += bytes;
  }

  /// What has been written. One that nobody has read is not kept.
  void replace(std::string_view key, std::string_view record) {
    if (forget(key)) add(key, record);
  }

  /// False: it was not known.
  bool forget(std::string_view key) {
    const auto found = records_.find(key);
    if (found == records_.end()) return false;
    bytes_ -= kEntryBytes + key.size() + found->second.size();
    records_.erase(found);
    return true;
  }

private:
  static constexpr std::size_t kEntryBytes = 128; ///< about what the map takes for one

  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  std::unordered_map<std::string, std::string, Hash, std::equal_to<>> records_;
  std::size_t bytes_ = 0;
};

} // namespace switchyard::catalog
