#pragma once

#include <host/reload/draft.hpp>

#include <map>
#include <string>

namespace switchyard::host {

/// Plugins whose file has other bytes that have failed in an earlier attempt of the same reload,
/// and why.
using StayingPlugins = std::map<std::string, std::string>;

/// Decides whether the plugin of `wanted`, a table of `draft.next`, gets a new generation; if so
/// that is verified and added to `draft.fresh`. A table that is new or has `changed` was asked for,
/// and fails the reload if it cannot be had. Other bytes under the same table were not, and then
/// cost a warning.
[[nodiscard]] ReloadFault select_generation(
    ReloadDraft& draft, const PluginConfig& wanted, bool changed, const StayingPlugins& staying);

} // namespace switchyard::host
