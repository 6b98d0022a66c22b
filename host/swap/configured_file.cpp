#include <host/config/parse.hpp>
#include <host/plugin/instance.hpp>
#include <host/plugin/source.hpp>
#include <host/swap/configured_file.hpp>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

namespace switchyard::host {

std::string configured_sha256(
    const HostConfig& host, PluginConfig plugin, std::initializer_list<const Instance*> loaded) {
  plugin.swapped.clear();
  std::vector<HashedFile> likely;
  for (const auto* generation : loaded) {
    if (generation != nullptr) likely.push_back({generation->staged(), generation->sha256()});
  }
  const auto path = source_of(host, plugin);
  const auto sha256 = sha256_if_trusted(path, plugin, likely);
  if (sha256) return *sha256;
  if (!says_nothing_of_the_file(sha256.error()) || ::access(path.c_str(), R_OK) != 0) return {};
  for (const auto* generation : loaded) {
    if (generation != nullptr && generation->library() == path) return generation->sha256();
  }
  return {};
}

std::optional<Config> next_config(const std::string& file) {
  if (std::error_code none; std::filesystem::is_other(file, none))
    return {}; // a pipe would keep this thread
  auto next = load(file);
  return next ? std::optional{*std::move(next)} : std::nullopt;
}

std::string next_configured_sha256(const std::string& file, std::string_view plugin) {
  const auto next = next_config(file);
  if (!next) return {};
  const auto table = std::ranges::find(next->plugins, plugin, &PluginConfig::name);
  return table == next->plugins.end() ? std::string{} : configured_sha256(next->host, *table);
}

} // namespace switchyard::host
