#pragma once

#include <switchyard/plugin.h>

namespace switchyard::host {

struct InstanceServices;
struct Manifest;

/// A plugin as a loop calls it; of one in another process, what stands in for it.
struct ServedCode {
  const sy_plugin& api;
  sy_instance* instance;
  const Manifest& manifest;
  InstanceServices& services;
};

} // namespace switchyard::host
