#pragma once

#include <host/reload/draft.hpp>

namespace switchyard::host {

/// Finds the routes, and the place of the fresh plugins among each other and in the process; puts
/// them in the order of their starts. Runs none of their code.
[[nodiscard]] ReloadFault plan_reload(ReloadDraft& draft);

} // namespace switchyard::host
