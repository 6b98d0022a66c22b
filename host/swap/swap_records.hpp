#pragma once

#include <host/config/config.hpp>
#include <host/crash/crash_box.hpp>
#include <host/plugin/refusal.hpp>
#include <host/swap/kept_copies.hpp>
#include <host/swap/swap_record.hpp>

#include <boost/json/object.hpp>
#include <boost/system/result.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard::host {

class Generations;
class Instance;

/// So often a version that was swapped in may end the process before it is quarantined.
inline constexpr std::uint32_t kCrashesMax = 2;

/// Counts a crash of the version in `record` that `crash` speaks of. True when it is quarantined
/// by that: on trial at once. Pure.
[[nodiscard]] bool count_crash(SwapRecord& record, const CrashRecord& crash);

/// What outlives the process of versions that were swapped: `<data_dir>/swapped.json`, and copies
/// of them in `<data_dir>/kept`. What the disk does not take holds for this process all the same:
/// see unsaved(). One thread.
class SwapRecords {
public:
  /// Reads what an earlier process has left. Else a sentence.
  [[nodiscard]] static boost::system::result<SwapRecords, std::string>
  open(const std::string& data_dir);

  /// The sentence with which open() refuses a name that neither root nor the user `serving` has
  /// made, as anybody can in a sticky `data_dir`. Reads no file.
  [[nodiscard]] static std::optional<std::string>
  of_a_stranger(const std::string& data_dir, uid_t serving);

  /// Removes what a server that was killed has left half written. For the one that holds data_dir.
  void tidy() const;

  /// From now on nothing is written: for who only wants to know what a start would do.
  void pretend() noexcept { pretends_ = true; }

  /// Before overlay(), for who pretends: a stop of the server ends a window in favour of the
  /// version that is `in_window` (its sha256; empty: none is known to be). A sentence for each.
  [[nodiscard]] std::vector<std::string>
  suppose_committed(const std::function<std::string(const std::string& plugin)>& in_window);

  /// Puts what was swapped in, or what was before a version that is quarantined, in the place of
  /// `config`'s own, if it can be used. A sentence for each, whether it is or not.
  [[nodiscard]] std::vector<std::string> overlay(Config& config);

  /// A sentence for each plugin whose one-way swap a start with the overlaid `config` would undo,
  /// or might: its file cannot be read for the moment.
  [[nodiscard]] std::vector<std::string> steps_back(const Config& config) const;

  /// Refuses the very bytes that the last swap of `plugin` has left one way.
  [[nodiscard]] OrRefusal<void>
  no_step_back(std::string_view plugin, std::string_view sha256) const;

  /// Why the library of `table`, which has `sha256`, would be refused the place of what was swapped
  /// in: the rest of a sentence about it. Empty: nothing is known against it.
  [[nodiscard]] std::string_view
  why_not_back(const PluginConfig& table, std::string_view sha256) const;

  /// Whether what is used of `plugin` stands in for a version that has crashed.
  [[nodiscard]] bool is_quarantined(std::string_view plugin) const;

  /// Adds to `problems`, which keep a server with the overlaid `config` from starting, how to start
  /// without what was swapped in: if anything was, and they are about plugins.
  void add_way_out(const Config& config, std::vector<std::string>& problems) const;

  /// The server has started and `plugin` serves: what overlay() has not used is forgotten. Not
  /// before, for what kept it from that may have kept the server from starting, and be mended.
  /// A copy of what serves that no start would take, after a change of keys say, is made anew.
  void started(const Generations& plugin);

  /// The server has started with `config`: plugins that it lacks are forgotten, but for a swap that
  /// was one way, whose data may be left. A sentence for each version that stood in for a library.
  [[nodiscard]] std::vector<std::string> remove_others(const Config& config);

  /// A process before this one has crashed. A sentence about what that leads to, if to anything.
  [[nodiscard]] std::optional<std::string> crashed(const CrashRecord& crash);

  /// The candidate of `plugin` is about to run in this process. If it is to follow another version,
  /// it is on trial until withdrawn(), taken_back() or committed(). `table` is the plugin's in the
  /// file that the next start reads. Refuses a swap that is one way when the disk does not take
  /// this.
  [[nodiscard]] OrRefusal<void>
  on_trial(const Generations& plugin, const PluginConfig& table, const HostConfig& host);

  /// It gets the clients next. Where that is one way, it is the version of the next start already,
  /// or refused.
  [[nodiscard]] OrRefusal<void> before_flip(const Generations& plugin);

  /// It is refused before it has had a client: all is as before on_trial().
  void withdrawn(const std::string& plugin);

  /// It was not good, which is noted as by exchange_undone(): what was before it is in use again.
  /// Returns as committed() what is in the place of the plugin's library: an upgrade may have
  /// exchanged that, or an edit of `config.file` that no reload has read yet.
  std::string taken_back(const PluginConfig& plugin, const Config& config);

  /// Notes the `version` whose swap was taken back; empty: the operator knows what serves.
  /// Returns the note before. A plugin without a version to go back to has none.
  std::string exchange_undone(std::string_view plugin, std::string version);

  /// The generation that serves stays, and follows `before` (null: nothing that served), from which
  /// the operator may have `rolled_back`. Returns what is in the place of the plugin's library now:
  /// a path, or "" when plugins.toml holds.
  [[nodiscard]] std::string committed(
      const Generations& plugin, const Instance* before, const Config& config, bool rolled_back);

  /// The copy of the version before the one that is in use, or that has failed at the start. One
  /// that is not what it was, or gone, is forgotten.
  [[nodiscard]] OrRefusal<std::string> before(std::string_view plugin);

  /// A warning when the keys of `plugin` do not vouch for that one.
  [[nodiscard]] std::optional<std::string> unsigned_before(const PluginConfig& plugin) const;

  /// Whether the operator has left that one by a rollback.
  [[nodiscard]] bool rolled_back(std::string_view plugin) const;

  /// Its copy, if one is kept, gets the signature that it has now.
  void signed_anew(const Instance& generation);

  /// plugins.toml names the version that is in use, now.
  void named(std::string_view plugin);

  /// A reload has taken a plugin of this name out, or added one with `sha256`: plugins.toml holds
  /// again. But its data may have stayed: a one-way swap is remembered until other bytes come.
  void removed(std::string_view plugin);
  void added(std::string_view plugin, std::string_view sha256);

  /// A warning for who brings the bytes of a quarantined version again; the cause may have gone.
  [[nodiscard]] std::optional<std::string>
  held_against(std::string_view plugin, std::string_view sha256) const;

  /// What `status` and `plugin why` say of it; empty when there is nothing to say.
  [[nodiscard]] boost::json::object describe(std::string_view plugin) const;

  /// A sentence while the disk lacks something of all this; else empty.
  [[nodiscard]] const std::string& unsaved() const noexcept { return unsaved_; }

  /// What `changes` does to them reaches the disk in one write, behind it: all, or nothing.
  /// Only what is one way is not put off.
  void at_once(const std::function<void()>& changes);

  /// Tries again what is unsaved().
  void save_again();

private:
  explicit SwapRecords(std::string data_dir)
      : data_dir_{std::move(data_dir)}, copies_{data_dir_ + "/kept"} {}

  /// `configured`: the sha256 of the file that plugins.toml names.
  KeptVersion keep(const Instance& generation, std::string_view configured);
  KeptVersion
  keep_outgoing(const Instance& generation, const PluginConfig& table, std::string_view configured);
  void discard(std::string_view plugin);
  void committed_again(
      const Generations& generations, std::string_view configured, const std::string& file);
  [[nodiscard]] bool goes_back(const Instance& serving) const;
  [[nodiscard]] std::string plugin_in_place(std::string_view plugin) const;
  [[nodiscard]] std::string source_of(const Instance& generation) const;
  [[nodiscard]] OrRefusal<void> save_for_one_way(std::string_view plugin);
  std::optional<std::string> save();
  [[nodiscard]] std::optional<std::string> make_copies();
  [[nodiscard]] std::set<std::string> copies_needed() const;

  std::string data_dir_; ///< absolute
  KeptCopies copies_;
  SwapRecordMap records_;
  std::set<std::string, std::less<>> unused_;    ///< plugins whose records overlay() has left
  std::set<std::string, std::less<>> installed_; ///< and those whose file is what was swapped in
  std::map<std::string, std::optional<SwapRecord>> untried_; ///< records before on_trial()
  std::string unsaved_;
  bool pretends_ = false;
  bool gathers_ = false; ///< in at_once()
  bool gathered_ = false;
};

} // namespace switchyard::host
