#pragma once

#include <boost/system/result.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace switchyard::host {

/// A version of a plugin of which the data directory has a copy.
struct KeptVersion {
  std::string copy;   ///< path of it, absolute
  std::string sha256; ///< of it
  std::string version;
  std::string source;      ///< where it came from
  bool configured = false; ///< it is what plugins.toml said, and hides no upgrade of that

  friend bool operator==(const KeptVersion&, const KeptVersion&) = default;
};

/// What is remembered of one plugin that has been swapped.
struct SwapRecord {
  KeptVersion now;
  std::optional<KeptVersion> before;     ///< the one that served before it
  std::uint32_t crashes = 0;             ///< of `now`
  bool quarantined = false;              ///< `now` is not started any more; `before` is
  std::optional<KeptVersion> on_trial{}; ///< from its start to the end of its rollback window
  bool rolled_back = false; ///< the operator has left `before` for `now`: no crash leads back there
  bool one_way = false; ///< `before` cannot go on from what `now` writes: nothing leads back there
  std::string undone{}; ///< the version that was taken back unasked, until a rollback has been told

  friend bool operator==(const SwapRecord&, const SwapRecord&) = default;
};

using SwapRecordMap = std::map<std::string, SwapRecord, std::less<>>; ///< by plugin

/// Text of the file and back; a sentence when it is not such a text. Pure.
[[nodiscard]] std::string to_text(const SwapRecordMap& records);
[[nodiscard]] boost::system::result<SwapRecordMap, std::string>
parse_swap_records(std::string_view text);

} // namespace switchyard::host
