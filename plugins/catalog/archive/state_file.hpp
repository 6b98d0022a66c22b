#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace switchyard::catalog {

/// A state on its way into an archive or out of one: a file without a name, which goes with this.
/// One thread.
class StateFile {
public:
  /// Made in `directory`. Throws Failure, as all do when the disk fails.
  explicit StateFile(const std::string& directory);
  ~StateFile();
  StateFile(const StateFile&) = delete;
  StateFile& operator=(const StateFile&) = delete;

  void append(std::span<const std::byte> bytes);

  /// Returns when the disk has what was appended.
  void sync() const;

  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }

  [[nodiscard]] std::uint64_t size() const noexcept { return size_; }

  /// Bytes that are free on its file system; the most there is where that does not tell.
  [[nodiscard]] std::uint64_t room() const;

  /// The bytes from `offset` on, as many as `into` has room for; fewer only at the end.
  [[nodiscard]] std::size_t read(std::uint64_t offset, std::span<std::byte> into) const;

private:
  int descriptor_;
  std::uint64_t size_ = 0;
};

} // namespace switchyard::catalog
