#include <host/reload/draft.hpp>

#include <algorithm>
#include <utility>

namespace switchyard::host {

ReloadFault ReloadDraft::at(const PluginConfig& wanted, const OrRefusal<void>& done) const {
  if (done) return std::nullopt;
  return next.at(wanted.place) + ": " + done.error().text;
}

const FreshPlugin* ReloadDraft::fresh_of(const PluginConfig& wanted) const {
  const auto found = std::ranges::find(fresh, &wanted, &FreshPlugin::wanted);
  return found == fresh.end() ? nullptr : &*found;
}

Change& ReloadDraft::change_of(const std::string& plugin, const char* if_new) {
  const auto known = std::ranges::find_if(changes, [&](const Change& change) {
    return change.what == "plugin" && change.name == plugin;
  });
  if (known != changes.end()) return *known;
  return changes.emplace_back(Change{"plugin", plugin, if_new});
}

void ReloadDraft::warn(std::optional<std::string> sentence) {
  if (sentence) warnings.push_back(*std::move(sentence));
}

} // namespace switchyard::host
