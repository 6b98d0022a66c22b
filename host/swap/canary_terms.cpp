#include <host/swap/canary_terms.hpp>

#include <optional>
#include <string_view>

namespace switchyard::host {
namespace {

/// What `request` has under `key`, if that is a whole number from 1 to `most`.
std::optional<std::int64_t>
count_up_to(const boost::json::object& request, std::string_view key, std::int64_t most) {
  const auto* value = request.if_contains(key);
  const auto* number = value == nullptr ? nullptr : value->if_int64();
  if (number == nullptr || *number < 1 || *number > most) return std::nullopt;
  return *number;
}

} // namespace

boost::system::result<CanaryTerms, std::string> canary_terms(const boost::json::object& request) {
  using std::chrono::milliseconds;
  const auto share = count_up_to(request, "share", 99);
  if (!share) return std::string{"a canary takes 1 to 99 of a hundred connections"};
  const auto time = count_up_to(request, "time_ms", milliseconds{kCanaryLongest}.count());
  if (!time) return std::string{"a canary lasts from a millisecond to an hour"};
  return CanaryTerms{static_cast<std::uint32_t>(*share), milliseconds{*time}};
}

} // namespace switchyard::host
