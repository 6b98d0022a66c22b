#pragma once

#include <boost/json/object.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace switchyard::host {

/// Whether `request` has `true` under `key`.
[[nodiscard]] bool flag(const boost::json::object& request, std::string_view key);

/// Where a request names the configuration that it means: the "file" of any command but a reload is
/// its own, or a plugin's.
[[nodiscard]] std::string_view key_of_config(const boost::json::object& request);

/// The sentence that refuses `request` for its form (README.md): whoever has meant
/// `"dry_run": "true"` or `"dryrun": true` is not to get what happens without it. Pure.
[[nodiscard]] std::optional<std::string> mistake_in(const boost::json::object& request);

} // namespace switchyard::host
