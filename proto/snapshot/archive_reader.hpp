#pragma once

#include <proto/snapshot/gzip.hpp>
#include <proto/snapshot/meta.hpp>
#include <proto/snapshot/sums.hpp>
#include <proto/snapshot/tar.hpp>

#include <optional>

namespace switchyard::snapshot {

/// Reads such an archive while its bytes come in pieces of any size, into memory of the caller.
/// Holds a few megabytes between its calls, whatever arrives. One thread.
///
/// The state is not to be trusted before finish() has succeeded: its digest comes last.
/// Every failure is a whole sentence, and final.
class ArchiveReader {
public:
  ArchiveReader();

  struct Step {
    std::size_t taken = 0; ///< bytes of `archive`
    std::size_t given = 0; ///< bytes put into `state`
  };

  /// Goes on until `archive` or `state` is used up; `state` is not empty.
  [[nodiscard]] Result<Step> read(std::span<const std::byte> archive, std::span<std::byte> state);

  /// To be called when the archive has ended and all of it is taken: what its meta.json says.
  [[nodiscard]] Result<Meta> finish();

  /// Bytes of the state given so far.
  [[nodiscard]] std::uint64_t state_bytes() const noexcept { return state_bytes_; }

private:
  enum class Part { Header, SecondZero, Content, Padding, End };
  enum class File { MetaJson, StateBin, Sha256Sums, Pax };

  [[nodiscard]] std::span<std::byte> room(std::span<std::byte> state) noexcept;
  [[nodiscard]] Result<void> advance(std::span<const std::byte> given);
  [[nodiscard]] Result<void> take_header();
  [[nodiscard]] Result<void> begin_file(const TarHeader& header);
  [[nodiscard]] Result<void> end_content();
  [[nodiscard]] Result<void> end_tar();
  [[nodiscard]] Problem where(const std::string& what) const;

  Gunzip gunzip_;
  Part part_ = Part::Header;
  File file_ = File::MetaJson;
  TarBlock block_;
  std::size_t filled_ = 0;         ///< of block_, while it is a header
  std::uint64_t content_left_ = 0; ///< of the file, while Part::Content
  std::size_t padding_left_ = 0;   ///< behind it
  std::string content_;            ///< of a small file
  std::string pax_;                ///< of the pax header before the file, if any
  std::string sums_;
  Sha256 meta_sum_;
  Sha256 state_sum_;
  std::optional<Meta> meta_;
  std::uint64_t state_bytes_ = 0;
  std::uint64_t extra_bytes_ = 0;
};

} // namespace switchyard::snapshot
