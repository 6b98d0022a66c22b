#pragma once

#include <switchyard/host.hpp>

#include <set>
#include <string>
#include <string_view>

namespace switchyard {

/// Logs that a server cannot be reached, and that it can again: once each, however often it is
/// dialled. One thread at a time.
class Reached {
public:
  explicit Reached(const Host& host) noexcept : host_{host} {}

  /// `problem` says why `address` was not reached, and is empty when it was.
  void tell(const std::string& address, std::string_view problem) {
    if (problem.empty()) {
      if (missed_.erase(address) > 0) host_.log(SY_LOG_INFO, "reached again address=" + address);
    } else if (missed_.size() < kMissedMax && missed_.insert(address).second) {
      host_.log(
          SY_LOG_WARN,
          "a server cannot be reached address=" + address + " why=" + std::string{problem});
    }
  }

private:
  static constexpr std::size_t kMissedMax = 1000;

  const Host host_;
  std::set<std::string> missed_;
};

} // namespace switchyard
