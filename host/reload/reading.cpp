#include <host/config/parse.hpp>
#include <host/plugin/plugin_set.hpp>
#include <host/plugin/source.hpp>
#include <host/reload/reading.hpp>
#include <host/swap/swap_records.hpp>

#include <boost/algorithm/string/join.hpp>

#include <algorithm>
#include <filesystem>
#include <utility>

namespace switchyard::host {
namespace {

/// The other choice of who has swapped the plugin; its library has the bytes `configured`.
std::string
or_else(const ReloadDraft& draft, const PluginConfig& wanted, const std::string& configured) {
  if (const auto why = draft.records().why_not_back(wanted, configured); !why.empty())
    return "; what the file says " + std::string{why};
  const auto held = draft.records().held_against(wanted.name, configured);
  return ", or reload with --discard to take what the file says" + (held ? "; " + *held : "");
}

/// What has put a version in the place of the file's: a reload may have brought the one that
/// has crashed.
std::string bringer(const ReloadDraft& draft, const PluginConfig& plugin) {
  return draft.records().is_quarantined(plugin.name) ? "a quarantine" : "plugin swap";
}

/// How who keeps such a version comes to the file's, which has the bytes `configured`.
std::string
way_to_file(const ReloadDraft& draft, const PluginConfig& wanted, const std::string& configured) {
  if (!draft.records().why_not_back(wanted, configured).empty()) return {};
  const auto held = draft.records().held_against(wanted.name, configured);
  return "; \"switchyard plugin swap " + wanted.name + "\" takes \"" + wanted.library + '"' +
         (held ? ", but " + *held : "");
}

/// Versions that `plugin swap` has put in the place of what the file says.
ReloadFault settle_swapped(ReloadDraft& draft, Swapped swapped) {
  std::vector<std::string> asked;
  for (const auto& plugin : draft.config().plugins) {
    const auto wanted = std::ranges::find(draft.next.plugins, plugin.name, &PluginConfig::name);
    if (plugin.swapped.empty()) continue;
    if (wanted == draft.next.plugins.end()) {
      draft.warn(
          "plugin " + plugin.name + " goes with the version that " + bringer(draft, plugin) +
          " has brought: under another name, or when it is "
          "added again, it has what the file says");
      continue;
    }
    auto sha256 = draft.plugins().find(plugin.name)->serving().sha256();
    if (sha256.empty()) sha256 = sha256_of(plugin.swapped).value_or(""); // it has failed
    const auto trusted = sha256_if_trusted(source_of(draft.next.host, *wanted), *wanted);
    const auto configured = trusted ? *trusted : std::string{};
    const bool pinned_away = !wanted->sha256.empty() && !sha256.empty() && wanted->sha256 != sha256;
    if (trusted && configured == sha256) {
      wanted->swapped = plugin.swapped; // no generation is needed for that
      draft.named.push_back(plugin.name);
    } else if (swapped == Swapped::Keep && !pinned_away) {
      wanted->swapped = plugin.swapped;
      draft.warn(
          "plugin " + plugin.name + " keeps the version that " + bringer(draft, plugin) +
          " has brought" + way_to_file(draft, *wanted, configured));
    } else if (swapped != Swapped::Discard) {
      const auto to_keep = pinned_away ? "set sha256 to " + sha256 + " and reload" : "reload";
      asked.push_back(
          draft.next.at(wanted->place) + ": plugin." + plugin.name + ": " + bringer(draft, plugin) +
          " has put another version (sha256 " + sha256.substr(0, 16) + "…) in the place of \"" +
          wanted->library + "\": " + to_keep + " with --keep to keep it" +
          or_else(draft, *wanted, configured));
    }
  }
  if (asked.empty()) return std::nullopt;
  return boost::join(asked, "\n");
}

} // namespace

ReloadFault read_next(ReloadDraft& draft, Swapped swapped) {
  std::error_code told_below;
  if (std::filesystem::is_other(draft.config().file, told_below)) // a pipe would keep this thread
    return draft.config().file + " is no regular file, and is read at the start only";
  auto loaded = load(draft.config().file);
  if (!loaded) {
    auto text = describe(loaded.error());
    text.pop_back();
    return text;
  }
  draft.next = *std::move(loaded);
  if (auto fault = settle_swapped(draft, swapped)) return fault;
  auto found = difference(draft.config(), draft.next);
  if (!found.fixed.empty()) {
    std::vector<std::string> sentences;
    for (const auto& problem : found.fixed)
      sentences.push_back(describe(draft.next.file, problem));
    return boost::join(sentences, "\n");
  }
  draft.changes = std::move(found.changes);
  draft.tables = std::move(found.plugins);
  return std::nullopt;
}

} // namespace switchyard::host
