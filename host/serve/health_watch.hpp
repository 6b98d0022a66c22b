#pragma once

#include <cstddef>

namespace switchyard::host {

class PluginSet;

/// Asks the plugins that serve for their health, one at each look and without waiting for it; what
/// they say is Instance::unwell(). Main thread.
class HealthWatch {
public:
  /// Takes the answer that has come since the last look, and asks the next plugin, unless a new
  /// generation is coming up.
  void look(const PluginSet& plugins);

private:
  std::size_t next_ = 0;
};

/// How many of them have said that they are not well.
[[nodiscard]] std::size_t count_unwell(const PluginSet& plugins);

} // namespace switchyard::host
