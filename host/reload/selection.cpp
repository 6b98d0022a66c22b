#include <host/plugin/plugin_set.hpp>
#include <host/plugin/source.hpp>
#include <host/reload/selection.hpp>
#include <host/swap/candidate.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>

#include <algorithm>

namespace switchyard::host {
namespace {

/// The table of the plugin that is in force, with the trusted keys of `wanted`.
PluginConfig with_the_keys_of(const ReloadDraft& draft, const PluginConfig& wanted) {
  auto now = *std::ranges::find(draft.config().plugins, wanted.name, &PluginConfig::name);
  now.trusted_keys = wanted.trusted_keys;
  return now;
}

/// As it is from the flip on: where the file names what was swapped in, it is the one that counts.
PluginConfig settled(const ReloadDraft& draft, PluginConfig wanted) {
  if (std::ranges::find(draft.named, wanted.name) != draft.named.end()) wanted.swapped.clear();
  return wanted;
}

std::string refusal_of_file(const ReloadDraft& draft, const PluginConfig& wanted) {
  const auto place = draft.next.at(wanted.place);
  const auto judged =
      judge_library({wanted.name, source_of(draft.next.host, wanted), place}, wanted);
  return judged ? "" : judged.error().text;
}

/// By its pin, and by keys whose files may hold others by now. Empty: it is trusted.
std::string why_untrusted(const ReloadDraft& draft, const PluginConfig& wanted) {
  if (wanted.sha256.empty() && wanted.trusted_keys.empty()) return {};
  return refusal_of_file(draft, settled(draft, wanted));
}

/// It does not serve, and only its keys change. It is tried again when it gets one that it has
/// lacked, unless another is withdrawn: that is not to fail with it.
bool is_not_helped(const ReloadDraft& draft, const Generations& known, const PluginConfig& wanted) {
  if (with_the_keys_of(draft, wanted) != wanted) return false;
  const auto& keys = wanted.trusted_keys;
  const auto stays = [&](const auto& key) { return std::ranges::find(keys, key) != keys.end(); };
  const auto withdraws =
      !keys.empty() && !std::ranges::all_of(draft.config().host.trusted_keys, stays);
  return withdraws || !known.serving().lacks_key() || !refusal_of_file(draft, wanted).empty();
}

/// Its table has other keys, or names or pins what was swapped in. Then it needs no new generation,
/// of which exclusive plugins could not all have one.
bool runs_as_it_does(
    const ReloadDraft& draft, const Generations& known, const PluginConfig& wanted) {
  auto now = with_the_keys_of(draft, wanted);
  if (!wanted.swapped.empty()) now.sha256 = wanted.sha256;
  if (std::ranges::find(draft.named, wanted.name) != draft.named.end())
    now.library = wanted.library;
  const auto& serving = known.serving();
  return now == wanted && serving.state() == PluginState::Serving &&
         sha256_of(source_of(draft.next.host, wanted)) == serving.sha256();
}

/// Only its keys change, and they vouch for what serves. Who brings or withdraws a key has not
/// asked for a file that an upgrade has exchanged meanwhile.
bool serves_on_under_other_keys(
    const ReloadDraft& draft, const Generations& known, const PluginConfig& wanted) {
  const auto& serving = known.serving();
  return with_the_keys_of(draft, wanted) == wanted && serving.state() == PluginState::Serving &&
         judge_library({wanted.name, serving.staged(), {}, serving.signature()}, wanted);
}

/// What nobody has asked for is not to keep a reload from what somebody has, as new certificates
/// after the upgrade of a package. Empty: the new file can be taken.
std::string why_it_stays(
    const ReloadDraft& draft,
    const Generations& known,
    const PluginConfig& wanted,
    const StayingPlugins& staying) {
  if (const auto failed = staying.find(wanted.name); failed != staying.end()) return failed->second;
  const auto bytes = sha256_of(source_of(draft.next.host, wanted)).value_or("");
  if (const auto judged = draft.records().no_step_back(wanted.name, bytes); !judged)
    return "the next start will refuse it too: " + judged.error().text;
  // That program may be of a later version than this process, as the file is.
  if (const auto refusal = refusal_of_file(draft, wanted); !refusal.empty())
    return refusal + "; \"switchyard check\" tells whether a restart would take it";
  const auto* serving = known.serving().manifest();
  if (serving != nullptr && serving->exclusive) return "plugin swap takes it, or a restart";
  const auto refusal = draft.around.swaps.not_now(wanted.name, draft.next.swap);
  return refusal ? refusal->text : "";
}

void warn_that_it_stays(ReloadDraft& draft, const PluginConfig& wanted, const std::string& why) {
  draft.warn("plugin " + wanted.name + " stays, although its file is another now: " + why);
}

/// Of a plugin that serves and whose table is the same: whether its file is another now, and is to
/// be tried. Warns of a file that is not, or that the next start would refuse.
bool takes_other_bytes(
    ReloadDraft& draft,
    const Generations& known,
    const PluginConfig& wanted,
    const StayingPlugins& staying) {
  const auto found = sha256_of(source_of(draft.next.host, wanted));
  if (!found && !wanted.swapped.empty()) return false; // the disk has not taken its copy yet
  if (found == known.serving().sha256()) {
    if (const auto why = why_untrusted(draft, wanted); !why.empty())
      draft.warn(
          "plugin " + wanted.name + " serves on, and the next start will not take it: " + why);
    return false;
  }
  const auto why = why_it_stays(draft, known, wanted, staying);
  if (!why.empty()) warn_that_it_stays(draft, wanted, why);
  return why.empty();
}

/// One that nobody has `asked` for is tried at once, and left out when it fails.
ReloadFault add_fresh(ReloadDraft& draft, const PluginConfig& wanted, bool asked) {
  auto* known = draft.plugins().find(wanted.name);
  const auto joins = known == nullptr;
  if (joins) {
    known = &draft.plugins().join(wanted);
  } else if (const auto refusal = draft.around.swaps.not_now(wanted.name, draft.next.swap)) {
    return draft.at(wanted, *refusal);
  }
  auto& generation = joins ? known->serving() : known->prepare({.config = settled(draft, wanted)});
  generation.come_with(draft.next);
  auto judged = generation.verify();
  if (judged && !joins) judged = stays_registrar(*known);
  if (judged && !asked)
    judged = try_out(draft.around.plugins, draft.next.swap, generation, draft.dry_run);
  if (!judged && !asked) {
    known->discard();
    warn_that_it_stays(draft, wanted, judged.error().text + std::string{kNextStartTakesIt});
    return std::nullopt;
  }
  draft.fresh.push_back({&wanted, known, &generation, joins, !asked});
  if (auto fault = draft.at(wanted, judged)) return fault;
  if (const auto held = draft.records().held_against(wanted.name, generation.sha256()))
    draft.warn("plugin " + wanted.name + ": " + *held);
  auto& change = draft.change_of(wanted.name, "swapped");
  change.to = generation.manifest()->version;
  if (const auto* before = joins ? nullptr : known->serving().manifest(); before != nullptr)
    change.from = before->version;
  return std::nullopt;
}

} // namespace

ReloadFault select_generation(
    ReloadDraft& draft, const PluginConfig& wanted, bool changed, const StayingPlugins& staying) {
  const auto* known = draft.plugins().find(wanted.name);
  if (changed && known != nullptr && runs_as_it_does(draft, *known, wanted)) {
    const auto why = why_untrusted(draft, wanted);
    if (why.empty()) return std::nullopt;
    return draft.next.at(wanted.place) + ": " + why;
  }
  if (known != nullptr && known->serving().state() != PluginState::Serving &&
      (!changed || is_not_helped(draft, *known, wanted))) {
    draft.warn(
        "plugin " + wanted.name + " does not serve; \"switchyard plugin swap " + wanted.name +
        (wanted.swapped.empty() ? "" : ' ' + wanted.swapped) +
        "\" tries it again, or says why it takes a restart");
    return std::nullopt;
  }
  const auto asked =
      changed && (known == nullptr || !serves_on_under_other_keys(draft, *known, wanted));
  if (!asked && !takes_other_bytes(draft, *known, wanted, staying)) return std::nullopt;
  return add_fresh(draft, wanted, asked);
}

} // namespace switchyard::host
