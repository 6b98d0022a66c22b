#pragma once

#include <switchyard/succession.h>

namespace switchyard::host {

/// Our side of sy_succession. LoopServices::context of the instances it is given to is a Loops.
extern const sy_succession kSuccessionService;

} // namespace switchyard::host
