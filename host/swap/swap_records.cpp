#include <host/file/absolute_path.hpp>
#include <host/file/new_file.hpp>
#include <host/file/read_file.hpp>
#include <host/file/trusted_user.hpp>
#include <host/plugin/generations.hpp>
#include <host/plugin/source.hpp>
#include <host/plugin/verify.hpp>
#include <host/swap/configured_file.hpp>
#include <host/swap/hand_over.hpp>
#include <host/swap/swap_records.hpp>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

namespace switchyard::host {

namespace json = boost::json;

namespace {

std::string short_hash(const KeptVersion& version) {
  return version.sha256.substr(0, 16);
}

std::string about(const std::string& plugin, const KeptVersion& version) {
  return "plugin " + plugin + ": version " + version.version + " (sha256 " + short_hash(version) +
         ')';
}

std::string times(std::uint32_t count) {
  return std::to_string(count) + (count == 1 ? " time" : " times");
}

/// And not just out of reach for the moment.
bool is_gone(const std::string& file) {
  return ::access(file.c_str(), F_OK) != 0 && errno == ENOENT;
}

/// The version that the next start uses.
const KeptVersion& in_use(const SwapRecord& record) {
  return record.quarantined ? *record.before : record.now;
}

/// What it is that stands in the place of the plugin's library; empty: plugins.toml holds.
std::string in_place(const SwapRecord& record) {
  return record.quarantined || !record.now.configured ? in_use(record).copy : std::string{};
}

/// Why `record` is not to be used with what `plugin` says; empty: nothing is known against it.
std::string outdated(const SwapRecord& record, const PluginConfig& plugin) {
  const auto& version = in_use(record);
  if (!plugin.sha256.empty() && plugin.sha256 != version.sha256)
    return "sha256 in the configuration names another";
  const auto judged = judge_copy(version, plugin); // the host may be another than it came to
  if (judged || says_nothing_of_the_file(judged.error())) return {};
  using enum RefusalCode;
  const auto code = judged.error().code;
  const bool changed = code == PinDiffers || code == FileMissing || code == FileEmpty;
  return changed ? "its copy is not what it was" : judged.error().text;
}

} // namespace

bool count_crash(SwapRecord& record, const CrashRecord& crash) {
  if (record.on_trial && record.on_trial->sha256 == crash.sha256) {
    record = {.now = *record.on_trial, .before = in_use(record), .crashes = 1, .quarantined = true};
    return true;
  }
  if (record.quarantined || record.now.sha256 != crash.sha256) return false;
  ++record.crashes;
  record.quarantined =
      record.crashes >= kCrashesMax && record.before && !record.rolled_back && !record.one_way;
  return record.quarantined;
}

std::optional<std::string> SwapRecords::of_a_stranger(const std::string& data_dir, uid_t serving) {
  for (const auto& name : {data_dir + "/swapped.json", data_dir + "/kept", data_dir + "/crash"}) {
    const auto owner = owner_of(name);
    if (!owner || is_trusted_user(*owner, serving)) continue;
    return name + ", which has a say in what is started, belongs to user " +
           std::to_string(*owner) + ": remove it, unless this server has made it under that user";
  }
  return std::nullopt;
}

boost::system::result<SwapRecords, std::string> SwapRecords::open(const std::string& data_dir) {
  SwapRecords opened{absolute_path(data_dir).native()};
  if (auto foreign = of_a_stranger(opened.data_dir_, ::geteuid())) return *std::move(foreign);
  const auto file = opened.data_dir_ + "/swapped.json";
  const auto text = read_file(file);
  if (!text && text.error().value() == ENOENT) return opened;
  if (!text) {
    return file +
           ", which says what plugin swap has brought, cannot be read: " + text.error().message() +
           ": mend that; without the file, what plugins.toml says is started";
  }
  auto records = parse_swap_records(*text);
  if (!records) {
    return file + ", which says what plugin swap has brought, cannot be used: " + records.error() +
           ": remove it, then what plugins.toml says is started";
  }
  opened.records_ = *std::move(records);
  const auto find_here = [&opened](KeptVersion& version) {
    version.copy = opened.copies_.find(version.copy);
  };
  for (auto& [plugin, record] : opened.records_) {
    find_here(record.now);
    if (record.before) find_here(*record.before);
    if (record.on_trial) find_here(*record.on_trial);
  }
  return opened;
}

void SwapRecords::tidy() const {
  remove_unfinished(data_dir_ + "/swapped.json"); // those in kept/ go with the next save()
}

std::vector<std::string>
SwapRecords::suppose_committed(const std::function<std::string(const std::string&)>& in_window) {
  std::vector<std::string> sentences;
  for (auto& [plugin, record] : records_) {
    if (!record.on_trial || in_window(plugin) != record.on_trial->sha256) continue;
    record = {.now = *record.on_trial, .before = in_use(record)};
    sentences.push_back(
        about(plugin, record.now) + " is in its rollback window, and judged as one that stays");
  }
  return sentences;
}

std::vector<std::string> SwapRecords::overlay(Config& config) {
  std::vector<std::string> sentences;
  for (const auto& plugin : config.plugins) {
    const auto found = records_.find(plugin.name);
    if (found == records_.end() || !found->second.on_trial) continue;
    sentences.push_back(
        about(plugin.name, *found->second.on_trial) +
        " has not come to the end of its trial, and is not started");
    static_cast<void>(taken_back(plugin, config));
  }
  for (auto& plugin : config.plugins) {
    const auto found = records_.find(plugin.name);
    if (found == records_.end()) continue;
    const auto& record = found->second;
    if (!record.quarantined && !record.now.configured &&
        configured_sha256(config.host, plugin) == record.now.sha256) {
      installed_.insert(plugin.name);
      continue;
    }
    const auto file = host::source_of(config.host, plugin);
    const auto own = sha256_of(file);
    if (in_place(record).empty()) { // what it says of the version before is of another one's
      if (own ? *own != record.now.sha256 : is_gone(file)) unused_.insert(plugin.name);
      continue;
    }
    const auto used = about(plugin.name, in_use(record));
    if (const auto why = outdated(record, plugin); !why.empty()) {
      sentences.push_back(
          record.quarantined
              ? used + " is not used any more: " + why +
                    "; so no quarantine holds, and what plugins.toml says is started"
              : used + ", which plugin swap has brought, is not used any more: " + why);
      unused_.insert(plugin.name);
    } else {
      auto& said = sentences.emplace_back(
          used + " is started in the place of \"" + plugin.library + "\", as " + data_dir_ +
          "/swapped.json says");
      if (why_not_back(plugin, own.value_or("")).empty()) {
        said += "; \"switchyard plugin swap " + plugin.name + "\" goes back to that";
        if (record.quarantined && own == record.now.sha256)
          said += ", which was quarantined for crashing the server";
      }
      plugin.swapped = in_place(record);
    }
  }
  return sentences;
}

std::vector<std::string> SwapRecords::steps_back(const Config& config) const {
  std::vector<std::string> sentences;
  for (const auto& plugin : config.plugins) {
    const auto found = records_.find(plugin.name);
    if (found == records_.end() || !found->second.one_way) continue;
    const auto file = host::source_of(config.host, plugin);
    const auto sha256 = hash_file(file);
    if (!sha256 && ::access(file.c_str(), R_OK) != 0) continue; // nor will it be loaded
    const auto judged =
        sha256 ? no_step_back(plugin.name, *sha256)
               : refuse(RefusalCode::FileUnreadable, plugin.name, {file, sha256.error().message()});
    if (!judged) sentences.push_back(judged.error().text);
  }
  return sentences;
}

OrRefusal<void> SwapRecords::no_step_back(std::string_view plugin, std::string_view sha256) const {
  const auto found = records_.find(plugin);
  if (found == records_.end()) return {};
  const auto& record = found->second;
  if (!record.one_way || !record.before || record.before->sha256 != sha256) return {};
  return refuse(
      RefusalCode::StepBack,
      plugin,
      {record.before->version, record.now.version, short_hash(record.now), data_dir_});
}

std::string_view
SwapRecords::why_not_back(const PluginConfig& table, std::string_view sha256) const {
  if (!no_step_back(table.name, sha256)) return "cannot go on from what that has written";
  return table.sha256.empty() || table.sha256 == sha256 ? "" : "is not what its sha256 pins";
}

bool SwapRecords::is_quarantined(std::string_view plugin) const {
  const auto found = records_.find(plugin);
  return found != records_.end() && found->second.quarantined;
}

void SwapRecords::add_way_out(const Config& config, std::vector<std::string>& problems) const {
  std::string names;
  std::string caution;
  for (const auto& plugin : config.plugins) {
    if (!plugin.swapped.empty()) names += (names.empty() ? "" : ", ") + plugin.name;
    const auto found = records_.find(plugin.name);
    if (plugin.swapped.empty() || found == records_.end() || !found->second.one_way) continue;
    caution += "; but " + plugin.name + " was swapped one way, and needs its data of before then";
  }
  const auto of_a_plugin = [](const std::string& problem) { // on a full disk no other would start
    return problem.starts_with("plugin ") && !problem.ends_with(error_text(ENOSPC)) &&
           !problem.ends_with(error_text(EDQUOT));
  };
  if (names.empty() || std::ranges::none_of(problems, of_a_plugin)) return;
  problems.push_back(
      "not the configured version but one that plugin swap has left is used of: " + names +
      "; if that is in the way, move " + data_dir_ + "/swapped.json aside" + caution);
}

void SwapRecords::started(const Generations& plugin) {
  const auto& name = plugin.name();
  if (unused_.contains(name)) discard(name);
  if (installed_.contains(name)) named(name);
  const auto found = records_.find(name);
  if (found != records_.end() && !judge_copy(in_use(found->second), plugin.config()))
    signed_anew(plugin.serving());
}

std::vector<std::string> SwapRecords::remove_others(const Config& config) {
  std::vector<std::string> sentences;
  for (const auto& [plugin, record] : SwapRecordMap{records_}) {
    if (record.one_way || std::ranges::count(config.plugins, plugin, &PluginConfig::name) != 0)
      continue;
    if (!in_place(record).empty()) {
      sentences.push_back(
          about(plugin, in_use(record)) + " goes with its plugin, which " + config.file +
          " does not have: when that is added again, it has what the file says");
    }
    discard(plugin);
  }
  return sentences;
}

std::optional<std::string> SwapRecords::crashed(const CrashRecord& crash) {
  const auto found = records_.find(crash.plugin);
  if (found == records_.end()) return std::nullopt;
  auto& record = found->second;
  const auto known = record;
  const auto quarantined = count_crash(record, crash);
  if (record == known) return std::nullopt;
  auto sentence = about(crash.plugin, record.now) + " has crashed " + times(record.crashes);
  if (quarantined) {
    sentence += ": it is quarantined in favour of " + record.before->version + " (sha256 " +
                short_hash(*record.before) + "); the next plugin swap lifts that";
  } else if (record.one_way && record.before) {
    sentence += ": it is started again, for " + record.before->version +
                " cannot go on from what it writes";
  }
  save();
  return sentence;
}

/// The next save() makes its copy.
KeptVersion SwapRecords::keep(const Instance& generation, std::string_view configured) {
  return {
      .copy = copies_.owe(generation),
      .sha256 = generation.sha256(),
      .version = generation.manifest()->version,
      .source = source_of(generation),
      .configured = generation.sha256() == configured};
}

/// A signature beside its copy stays if it is trusted: its own may be of a key that has gone.
KeptVersion SwapRecords::keep_outgoing(
    const Instance& generation, const PluginConfig& table, std::string_view configured) {
  auto version = keep(generation, configured);
  if (!table.trusted_keys.empty() && judge_copy(version, table))
    copies_.spare_signature(version.copy);
  return version;
}

OrRefusal<void> SwapRecords::on_trial(
    const Generations& plugin, const PluginConfig& table, const HostConfig& host) {
  const auto& before = plugin.serving();
  const auto& fresh = *plugin.candidate();
  if (before.state() != PluginState::Serving || before.sha256() == fresh.sha256()) return {};
  const auto configured = configured_sha256(host, table, {&fresh, &before});
  auto trial = keep(fresh, configured);
  auto known = records_.find(plugin.name());
  untried_[plugin.name()] = known == records_.end() ? std::nullopt : std::optional{known->second};
  // Also where the record has it: that makes its copy anew, which may have gone.
  auto outgoing = keep_outgoing(before, table, configured);
  if (known == records_.end() || in_use(known->second).sha256 != before.sha256()) {
    SwapRecord record{.now = std::move(outgoing), .before = {}};
    record.now.configured = plugin.config().swapped.empty();
    known = records_.insert_or_assign(plugin.name(), std::move(record)).first;
  }
  // An upgrade may have exchanged the file. It is held back only if it is what is tried.
  auto& now = known->second.now;
  now.configured = now.configured && !trial.configured;
  known->second.on_trial = std::move(trial);
  if (HandOver::one_way(before, fresh)) return save_for_one_way(plugin.name());
  save();
  return {};
}

OrRefusal<void> SwapRecords::before_flip(const Generations& plugin) {
  if (!untried_.contains(plugin.name()) ||
      !HandOver::one_way(plugin.serving(), *plugin.candidate()))
    return {};
  auto& record = records_.at(plugin.name());
  record = {.now = *record.on_trial, .before = in_use(record), .one_way = true};
  return save_for_one_way(plugin.name());
}

void SwapRecords::withdrawn(const std::string& plugin) {
  const auto former = untried_.extract(plugin);
  if (!former) return;
  records_.erase(plugin);
  if (former.mapped()) records_.emplace(plugin, *former.mapped());
  save();
}

std::string SwapRecords::taken_back(const PluginConfig& plugin, const Config& config) {
  const auto former = untried_.extract(plugin.name);
  const auto found = records_.find(plugin.name);
  if (found != records_.end() && found->second.on_trial) {
    auto& record = found->second;
    // It may have been installed while it was tried, or another one in its place.
    const auto configured = configured_sha256(config.host, plugin);
    const auto& tried = record.on_trial->sha256;
    if (configured == tried || next_configured_sha256(config.file, plugin.name) == tried) {
      record.now.configured = false;
    } else if (!configured.empty() && former) {
      record.now.configured |= !former.mapped() || in_place(*former.mapped()).empty();
    }
    if (record.before) record.undone = record.on_trial->version;
    record.on_trial.reset();
    if (record.now.configured && !record.before) records_.erase(found); // it was for the trial
    save();
  }
  return plugin_in_place(plugin.name);
}

std::string SwapRecords::exchange_undone(std::string_view plugin, std::string version) {
  const auto found = records_.find(plugin);
  if (found == records_.end() || !found->second.before) return {};
  const auto changes = found->second.undone != version;
  found->second.undone.swap(version);
  if (changes) save();
  return version;
}

std::string SwapRecords::committed(
    const Generations& plugin, const Instance* before, const Config& config, bool rolled_back) {
  untried_.erase(plugin.name());
  unused_.erase(plugin.name());
  const auto& serving = plugin.serving();
  const auto configured = configured_sha256(config.host, plugin.config(), {&serving, before});
  const auto known = records_.find(plugin.name());
  // Where nothing served, the version in use may have failed at the start.
  const auto again = before != nullptr ? before->sha256() == serving.sha256()
                                       : known != records_.end() &&
                                             in_use(known->second).sha256 == serving.sha256();
  if (again) {
    committed_again(plugin, configured, config.file);
  } else {
    const auto copied = known != records_.end() && known->second.on_trial && !copies_.owes_any();
    SwapRecord record{
        .now = keep(serving, configured),
        .before = std::nullopt,
        .rolled_back = rolled_back || goes_back(serving)};
    // An upgrade in its window is not to be hidden by it.
    if (known != records_.end() && known->second.on_trial && known->second.on_trial->configured)
      record.now.configured = true;
    if (before != nullptr) {
      record.before = keep_outgoing(*before, plugin.config(), configured);
      record.one_way = HandOver::one_way(*before, serving);
    } else if (known != records_.end() && !serving.manifest()->exclusive) { // else perhaps one way
      record.before = in_use(known->second);
      record.before->configured = record.before->sha256 == configured;
    }
    copies_.spare_signatures(plugin.config(), config.file, copied);
    records_[plugin.name()] = std::move(record);
    save();
  }
  return plugin_in_place(plugin.name());
}

/// The same bytes may have come with another signature, or by name while the file that plugins.toml
/// names is another by now: then they are to stay. Not so for a user that was restarted.
void SwapRecords::committed_again(
    const Generations& generations, std::string_view configured, const std::string& file) {
  const auto& serving = generations.serving();
  const auto& plugin = serving.name();
  const auto is_configured = serving.sha256() == configured;
  const auto to_stay = !is_configured && serving.origin().on_command && !serving.origin().copy;
  if (!to_stay && !records_.contains(plugin)) return;
  const auto version = keep(serving, configured);
  copies_.spare_signatures(generations.config(), file, false);
  auto& record =
      records_.try_emplace(plugin, SwapRecord{.now = version, .before = {}}).first->second;
  if (!serving.origin().copy) record.undone.clear();
  if (is_configured) return named(plugin);
  if (to_stay && record.quarantined) record = {.now = version, .before = {}};
  if (to_stay) record.now.configured = false;
  save();
}

OrRefusal<std::string> SwapRecords::before(std::string_view plugin) {
  const auto found = records_.find(plugin);
  if (found != records_.end() && unused_.contains(plugin)) { // what came at the start has failed
    const auto& last = in_use(found->second);
    if (sha256_of(last.copy) == last.sha256) return last.copy;
  }
  if (found == records_.end() || found->second.quarantined || !found->second.before)
    return refuse(RefusalCode::NothingToTakeBack, plugin, {});
  const auto version = *found->second.before;
  if (found->second.one_way)
    return refuse(RefusalCode::NoWayBack, plugin, {version.version, found->second.now.version});
  const auto gone = !copies_.owes(version.copy) && is_gone(version.copy);
  if (!gone && sha256_of(version.copy).value_or(version.sha256) == version.sha256)
    return version.copy;
  found->second.before.reset();
  save();
  return refuse(RefusalCode::KeptChanged, plugin, {version.version, version.source});
}

std::optional<std::string>
SwapRecords::held_against(std::string_view plugin, std::string_view sha256) const {
  const auto found = records_.find(plugin);
  if (found == records_.end()) return std::nullopt;
  const auto& record = found->second;
  if (!record.quarantined || record.now.sha256 != sha256) return std::nullopt;
  return "this very file (sha256 " + short_hash(record.now) +
         ") was quarantined for crashing the server";
}

std::optional<std::string> SwapRecords::unsigned_before(const PluginConfig& plugin) const {
  const auto found = records_.find(plugin.name);
  if (found == records_.end() || plugin.trusted_keys.empty()) return std::nullopt;
  const auto& record = found->second;
  if (!record.before || record.quarantined || record.one_way) return std::nullopt;
  const auto judged = judge_copy(*record.before, plugin);
  using enum RefusalCode;
  if (judged || (judged.error().code != SignatureMissing && judged.error().code != SignatureWrong))
    return std::nullopt;
  return about(plugin.name, *record.before) +
         " is signed by no trusted key: neither a rollback nor a quarantine leads back to it "
         "until " +
         record.before->copy + " is";
}

bool SwapRecords::rolled_back(std::string_view plugin) const {
  const auto found = records_.find(plugin);
  return found != records_.end() && found->second.rolled_back;
}

/// To the version before, by a reload or by name: that is a rollback too.
bool SwapRecords::goes_back(const Instance& serving) const {
  const auto found = records_.find(serving.name());
  if (found == records_.end()) return false;
  const auto& record = found->second;
  return !record.rolled_back && record.before && record.before->sha256 == serving.sha256();
}

void SwapRecords::signed_anew(const Instance& generation) {
  if (!records_.contains(generation.name())) return;
  keep(generation, {});
  save();
}

void SwapRecords::named(std::string_view plugin) {
  const auto found = records_.find(plugin);
  if (found == records_.end()) return;
  if (found->second.quarantined) return discard(plugin);
  found->second.now.configured = true;
  save();
}

void SwapRecords::removed(std::string_view plugin) {
  const auto found = records_.find(plugin);
  if (found != records_.end() && found->second.one_way) return named(plugin);
  discard(plugin);
}

void SwapRecords::added(std::string_view plugin, std::string_view sha256) {
  const auto found = records_.find(plugin);
  if (found != records_.end() && found->second.one_way && found->second.now.sha256 == sha256)
    return named(plugin);
  discard(plugin);
}

void SwapRecords::discard(std::string_view plugin) {
  unused_.erase(std::string{plugin});
  const auto found = records_.find(plugin);
  if (found == records_.end()) return;
  records_.erase(found);
  save();
}

json::object SwapRecords::describe(std::string_view plugin) const {
  const auto found = records_.find(plugin);
  if (found == records_.end()) return {};
  const auto& record = found->second;
  json::object object;
  if (const auto& used = in_use(record); !used.configured) {
    object["source"] = used.source;
    object["version"] = used.version;
    object["sha256"] = used.sha256;
    if (record.on_trial) object["on_trial"] = record.on_trial->version;
  }
  if (record.crashes != 0) object["crashes"] = record.crashes;
  if (record.quarantined) {
    object["quarantined"] = "version " + record.now.version + " (sha256 " + short_hash(record.now) +
                            ") has crashed " + times(record.crashes) +
                            " and is quarantined; the next plugin swap lifts that";
  }
  return object;
}

std::string SwapRecords::plugin_in_place(std::string_view plugin) const {
  const auto found = records_.find(plugin);
  return found == records_.end() ? std::string{} : in_place(found->second);
}

/// Where its bytes came from first.
std::string SwapRecords::source_of(const Instance& generation) const {
  const auto found = records_.find(generation.name());
  if (found != records_.end()) {
    const auto& record = found->second;
    if (record.now.sha256 == generation.sha256()) return record.now.source;
    for (const auto* other : {&record.before, &record.on_trial}) {
      if (*other && (*other)->sha256 == generation.sha256()) return (*other)->source;
    }
  }
  return generation.library();
}

void SwapRecords::at_once(const std::function<void()>& changes) {
  gathers_ = true;
  changes();
  gathers_ = false;
  if (std::exchange(gathered_, false)) save();
}

void SwapRecords::save_again() {
  if (!unsaved_.empty()) save();
}

/// A start that does not know of such a swap gives the new version's data to the old one.
OrRefusal<void> SwapRecords::save_for_one_way(std::string_view plugin) {
  const auto gathers = std::exchange(gathers_, false);
  const auto problem = save();
  gathers_ = gathers;
  if (problem) return refuse(RefusalCode::Unrecorded, plugin, {*problem});
  return {};
}

/// What the disk has not taken, if anything.
std::optional<std::string> SwapRecords::save() {
  gathered_ = gathers_;
  if (pretends_ || gathers_) return std::nullopt;
  auto problem = make_copies();
  if (!problem) {
    const auto file = data_dir_ + "/swapped.json";
    if (const auto written = write_file(file, to_text(records_), 0600, Existing::Replace); !written)
      problem = file + " cannot be written: " + written.error().message();
  }
  if (problem) {
    unsaved_ = "the next start may use other versions of plugins than serve now: " + *problem;
  } else {
    unsaved_.clear();
    copies_.remove_all_but(copies_needed());
  }
  return problem;
}

/// A sentence of one that is still owed.
std::optional<std::string> SwapRecords::make_copies() {
  auto made = copies_.make();
  for (auto& [plugin, record] : records_) { // there is no way back to one that is lost
    if (!record.quarantined && record.before && made.lost.contains(record.before->copy))
      record.before.reset();
  }
  return std::move(made.problem);
}

std::set<std::string> SwapRecords::copies_needed() const {
  std::set<std::string> needed;
  const auto need = [&needed](const SwapRecord& record) {
    for (const auto& version : {std::optional{record.now}, record.before, record.on_trial}) {
      if (version) needed.insert(version->copy);
    }
  };
  for (const auto& [plugin, record] : records_)
    need(record);
  for (const auto& [plugin, record] : untried_) {
    if (record) need(*record);
  }
  return needed;
}

} // namespace switchyard::host
