#pragma once

#include <host/plugin/refusal.hpp>

#include <boost/json/object.hpp>

#include <functional>
#include <optional>
#include <string>

namespace switchyard::host {

class Generations;
struct SwapSurroundings;

/// What a swap of `plugin` to `library` would meet: the new version, who uses its interfaces, what
/// is registered with them, its connections, what it would lose, whether its code can leave
/// afterwards, and what has kept it in memory so far. Stages, verifies and tries the file, and
/// leaves nothing behind. A refusal is what the swap would say. `not_now` is asked while the file
/// is the candidate of `plugin`.
[[nodiscard]] OrRefusal<boost::json::object> plan_swap(
    const SwapSurroundings& around,
    Generations& plugin,
    const std::string& library,
    bool with_canary,
    const std::function<std::optional<Refusal>()>& not_now);

} // namespace switchyard::host
