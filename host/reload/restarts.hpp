#pragma once

#include <host/plugin/refusal.hpp>

#include <span>
#include <vector>

namespace switchyard::host {

class Generations;
class Instance;
struct ReloadSurroundings;
struct SwapConfig;

/// Who is restarted behind a reload that replaces `provider` by its candidate, or the refusal of
/// `provider` when one of them cannot be. Restarts follow the flip, so it goes by the generations
/// that are `serving` then, and by the `limits` of then.
[[nodiscard]] OrRefusal<std::vector<const Instance*>> plan_restarts(
    const Generations& provider,
    std::span<const Instance* const> serving,
    const ReloadSurroundings& around,
    const SwapConfig& limits);

} // namespace switchyard::host
