#pragma once

#include <host/swap/surroundings.hpp>

#include <functional>
#include <memory>

namespace switchyard::host {

class Generations;

/// Sees a generation out of the process: it drains, for at most limits.drain_timeout, then its
/// connections are cut, and it is stopped. Then `stopped` is told, `plugin` forgets it, and a
/// plugin that was removed goes with its last one. All on the main thread. When `wanted` has
/// expired nothing more is done: the server ends, and does it itself.
void depart(
    const SwapSurroundings& around,
    Generations& plugin,
    Instance& generation,
    std::weak_ptr<const void> wanted,
    std::function<void()> stopped = [] {});

} // namespace switchyard::host
