#include <host/swap/admission.hpp>

#include <boost/algorithm/string/join.hpp>

namespace switchyard::host {
namespace {

using enum RefusalCode;

} // namespace

std::optional<Refusal>
busy_relative(std::string_view plugin, std::span<const SwapStanding> related) {
  for (const auto& other : related) {
    if (!other.phase) continue;
    const auto* doing =
        *other.phase == SwapPhase::Window ? "is in its rollback window" : "is being swapped";
    return refuse(SwapRelated, plugin, {other.name, doing});
  }
  return std::nullopt;
}

std::optional<Refusal> not_now(
    const SwapStanding& plugin, std::span<const SwapStanding> related, const SwapConfig& limits) {
  if (plugin.phase && *plugin.phase != SwapPhase::Window)
    return refuse(SwapUnderWay, plugin.name, {});
  if (auto busy = busy_relative(plugin.name, related)) return busy;
  if (!plugin.registered_for_good.empty())
    return refuse(SwapRegistrant, plugin.name, {plugin.registered_for_good});
  if (const auto& [interface, user] = plugin.pinned; !user.empty())
    return refuse(SwapPinned, plugin.name, {interface, user});
  if (plugin.retained >= kRetainedMax)
    return refuse(RetainedMax, plugin.name, {std::to_string(plugin.retained)});
  if (plugin.live >= limits.generations) {
    auto leaving = plugin.leaving;
    if (plugin.phase) leaving.insert(leaving.begin(), "the one in its rollback window");
    return refuse(
        GenerationsMax,
        plugin.name,
        {std::to_string(plugin.live),
         std::to_string(limits.generations),
         boost::join(leaving, ", ")});
  }
  return std::nullopt;
}

} // namespace switchyard::host
