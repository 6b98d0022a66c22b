#pragma once

#include <host/config/config.hpp>

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

namespace switchyard::host {

class Instance;

/// Of the file that plugins.toml names, as it is now: an upgrade may have exchanged it since a
/// generation was loaded from there. Empty when a start would not take it. One that may be read and
/// cannot be judged for the moment is taken for the first of `loaded` that came from there.
[[nodiscard]] std::string configured_sha256(
    const HostConfig& host,
    PluginConfig plugin,
    std::initializer_list<const Instance*> loaded = {});

/// What the configuration `file` says now, which no reload may have read yet; nothing when a start
/// would refuse it, or it is no regular file.
[[nodiscard]] std::optional<Config> next_config(const std::string& file);

/// configured_sha256() by next_config(); empty where that has no such `plugin`.
[[nodiscard]] std::string next_configured_sha256(const std::string& file, std::string_view plugin);

} // namespace switchyard::host
