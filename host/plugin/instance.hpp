#pragma once

#include <switchyard/plugin.h>

#include <host/config/config.hpp>
#include <host/plugin/handed_over.hpp>
#include <host/plugin/isolated_code.hpp>
#include <host/plugin/manifest.hpp>
#include <host/plugin/refusal.hpp>
#include <host/plugin/served_code.hpp>
#include <host/services/instance_services.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::host {

class ControlThread;
class StagingDirectory;

/// How far one generation of a plugin has come.
enum class PluginState : std::uint8_t {
  Found,    ///< named in plugins.toml
  Staged,   ///< copied to the private directory
  Verified, ///< the copy is a plugin for this host, as far as can be told without running it
  Probed,   ///< a child process has loaded it and it has taken its configuration
  Loaded,
  Inited,
  Started,
  Canary, ///< gets a share of the new connections while another one serves
  Serving,
  Warm,     ///< replaced, and ready to serve again
  Quiesced, ///< an exclusive one that has handed over, and could go on again
  Draining,
  Stopped,
  Unloaded, ///< its code has left the process, as proven
  Retained, ///< it has ended but its code must stay: why() says what holds it
  Failed,   ///< refused: why() says it
};

[[nodiscard]] std::string_view to_string(PluginState state) noexcept;

/// Whether a generation in `state` may have connections of clients.
[[nodiscard]] constexpr bool has_clients(PluginState state) noexcept {
  using enum PluginState;
  return state == Canary || state == Serving || state == Warm || state == Draining;
}

/// Whether a generation in `state` has started and has not stopped.
[[nodiscard]] constexpr bool is_at_work(PluginState state) noexcept {
  return state >= PluginState::Started && state <= PluginState::Draining;
}

/// Where the file of `plugin` is: a bare name is looked for in host.plugin_dir and nowhere else.
[[nodiscard]] std::string source_of(const HostConfig& host, const PluginConfig& plugin);

/// What an instance needs around it; all of it outlives the instance.
struct PluginEnvironment {
  const Config& config;
  StagingDirectory& staging;
  ControlThread& control;
  Services& services;
  Services& trials; ///< those that have a process of their own for a moment, and count for nobody
  LoopServices loops;
  const Isolate& isolate; ///< empty: there is nothing to run a plugin in
};

/// Bytes of a plugin that have been taken before.
struct PluginCopy {
  std::string path;
  std::string signature; ///< that came with them; empty: none
};

/// What an instance finds when it comes, and so what becomes of its registrations until its flip.
enum class Arrival : std::uint8_t {
  WithServer, ///< nobody is served yet, and there is no flip: they are bound at once
  Newcomer,   ///< the server serves, but not this plugin: Journal::withhold_lasting()
  Successor,  ///< another generation serves: Journal::keep_aside()
};

/// What an instance is made from.
struct PluginOrigin {
  PluginConfig config;
  std::uint32_t generation = 1; ///< the lowest it can have
  bool on_command = false;      ///< `library` was named on the command line, not in plugins.toml
  Arrival arrival = Arrival::WithServer;
  std::optional<PluginCopy> copy{}; ///< taken in the place of the file that `library` names
};

/// Speaks with a plugin that is active and well, in the protocols that have a Trial.
using AnswerProof = std::function<OrRefusal<void>(const ServedCode& plugin)>;

/// One generation of one plugin, from its file to the proof that it has gone. A step that fails
/// leaves it Failed (and everything it had begun ended or retained) and never disturbs another
/// plugin. The caller's one thread, except where it says any thread; the plugin's [control]
/// functions run on the control thread, each with limits.control_timeout.
class Instance {
public:
  Instance(const PluginEnvironment& environment, PluginOrigin origin);
  ~Instance();
  Instance(const Instance&) = delete;
  Instance& operator=(const Instance&) = delete;

  /// Before verify(): a process of its own gets the settings of `config`, which is not in force
  /// yet.
  void come_with(const Config& config);

  /// Found → Verified: copies the file and reads its manifest. Runs none of its code.
  OrRefusal<void> verify();

  /// Verified → Probed: tries it in a child process with its configuration.
  OrRefusal<void> probe();

  /// Probed → Probed: its init and start in a process that is ended again, so that what crashes
  /// there does not crash here; and, if its manifest allows it, all else up to `prove_answers`.
  OrRefusal<void> rehearse(const AnswerProof& prove_answers);

  /// Probed → Serving: stand_by(), activate() and publish().
  OrRefusal<void> launch();

  /// Probed → Started: load, init, start. It does no work of its own yet.
  OrRefusal<void> stand_by();

  /// Lets a Started one begin its work, takes the tables of its interfaces, and binds what others
  /// have registered with them, besides the generation that has it now.
  OrRefusal<void> activate();

  /// Serving, or Started and active → Quiesced: it lets go of what it holds and writes down what
  /// the next one goes on from, in the format `version`. On failure it goes on as before; after
  /// CallHung nothing is left but give_up(). For an exclusive plugin.
  OrRefusal<std::shared_ptr<const HandedOver>> quiesce(std::uint32_t version);

  /// In the place of activate(), for a Started one, which then can publish().
  OrRefusal<void> take_over(const std::shared_ptr<const HandedOver>& state);

  /// Quiesced (perhaps published since) → Warm: goes on from `state`, or from what it finds (null).
  /// On failure it is left as it is, for fail().
  OrRefusal<void> go_on(const std::shared_ptr<const HandedOver>& state);

  /// What activate() or take_over() could not bind, a clause each; only after these.
  [[nodiscard]] const std::vector<std::string>& unbound() const noexcept;

  /// Exchanges what it has registered with others for what `before` has, in one step of each of
  /// them; null: for nothing. On failure nothing has changed; when a provider hangs in it, this one
  /// is retained at its end.
  OrRefusal<void> take_registrations(const Instance* before);

  /// The way back. What fails on it is logged.
  void take_registrations_back(const Instance& from);

  /// How many calls of others run through what it has registered with them. Any thread.
  [[nodiscard]] std::size_t calls() const;

  /// Tells these calls that their end is wanted soon. `which` as sy_registrar.end_soon.
  void end_calls_soon(std::uint32_t which);

  /// None that can last begins any more. For one that serves, and leaves without a successor.
  void unbind_lasting();

  /// Started and active → Canary: it is to get `percent` of a hundred new connections.
  void take_share(std::uint32_t percent);

  /// That share while it is a Canary, else 0.
  [[nodiscard]] std::uint32_t share() const noexcept;

  /// Started, Canary or Warm → Serving: from now on leases on its interfaces lead to it. On failure
  /// some may do so already: publish the generation before again, or fail() this one.
  OrRefusal<void> publish();

  /// publish() without its line in the log, which may have to wait: announce() writes that later.
  OrRefusal<void> publish_quietly();
  void announce(bool again = false) const;

  /// Leases lead to a Serving one again, after another plugin has published the same interfaces.
  void reclaim_leases();

  /// After stand_aside(): new leases find nobody for the interfaces that the other does not
  /// provide.
  void give_no_leases();

  /// Serving → Warm: another generation has published. A Quiesced one stays that.
  void stand_aside() noexcept;

  /// Its bytes have been signed anew. From Staged on.
  void take_signature(std::string signature);

  /// The configuration names another file now, which has its bytes.
  void take_library(std::string path);

  /// Marks it refused for a reason that lies outside of it, and ends what has begun.
  void fail(Refusal refusal);

  /// Leaves its code in memory for good, and whatever that holds; nobody calls it any more. Its
  /// connections in this process are closed.
  void give_up(const std::string& reason);

  /// Started and active, Canary, Serving or Warm → Draining: connection_opened() says no from now.
  /// `done` is called once, on any thread, perhaps from inside; for one that drains already, too.
  /// `deadline` as sy_loops.now().
  void drain(std::uint64_t deadline, std::function<void()> done);

  /// Whether it is Draining and has not said that it is done.
  [[nodiscard]] bool still_drains() const;

  /// Closes every connection now; for a plugin that did not drain in time.
  void abort_all();

  /// The same, and says so: it has had `limit` to drain.
  void cut_short(std::chrono::milliseconds limit);

  /// What had to be done for it while it ended, as a clause: "did not drain within 2 s and was
  /// cut"; empty when it went by itself.
  [[nodiscard]] const std::string& forced() const noexcept;

  /// → Stopped → Unloaded or Retained: takes its interfaces and registrations back, stop, destroy,
  /// unload. Its connections have ended (drain or abort_all came first). One that has not started
  /// is dropped as far as it came.
  void stop();

  /// The plugin's own judgement, from Started on; its sentence when it is not well. After CallHung
  /// nothing is left but give_up().
  [[nodiscard]] OrRefusal<void> health();

  /// Asks one that is Serving for the same, without waiting, and without any
  /// consequence but for unwell(), once hear_of_health() finds the answer; that logs a change.
  void ask_for_health();
  void hear_of_health();

  /// Waits for such a question to any plugin, within its limit: before something that is timed
  /// itself. False when this one has still not answered.
  bool settle_health();

  /// It has served, cannot any more, and no other one does in its place.
  void mark_lost(std::string why);

  /// Its sentence while it is Serving and has last said that it is not well, or says nothing; or
  /// why it is lost.
  [[nodiscard]] std::string_view unwell() const noexcept;

  /// Its code stays, and not only because the loader keeps it: something of it may still run.
  [[nodiscard]] bool given_up() const noexcept;

  [[nodiscard]] PluginState state() const noexcept;
  [[nodiscard]] const std::string& why() const noexcept; ///< of Failed and Retained, else empty
  [[nodiscard]] bool lacks_key() const noexcept;         ///< it has failed for no key has signed it
  [[nodiscard]] bool code_stays() const noexcept; ///< for good: it is Retained, or Failed that way
  [[nodiscard]] const PluginOrigin& origin() const noexcept;
  [[nodiscard]] const std::string& name() const noexcept;    ///< in plugins.toml
  [[nodiscard]] const std::string& library() const noexcept; ///< path of the source file
  [[nodiscard]] std::string staged() const;           ///< path of the copy while there is one
  [[nodiscard]] std::string sha256() const;           ///< of the copy, in hex
  [[nodiscard]] std::string signature() const;        ///< that came beside the source; empty: none
  [[nodiscard]] std::string bytes_if_removed() const; ///< of the copy, as StagedFile says
  [[nodiscard]] std::uint32_t generation() const noexcept; ///< from 1; 0 before staging
  [[nodiscard]] const Manifest* manifest() const noexcept; ///< null before Verified

  /// How its process is; nothing when it has none: `isolation` does not ask for it, or it has not
  /// been loaded or has ended.
  [[nodiscard]] std::optional<IsolatedStanding> isolated() const;

  /// What a loop calls, with a place from services().connection_opened(). Any thread, from the end
  /// of launch() until stop() begins; no loop may be in here any more then.
  [[nodiscard]] ServedCode served() const noexcept;
  [[nodiscard]] sy_instance* handle() const noexcept;
  [[nodiscard]] InstanceServices& services() const noexcept;

private:
  struct State;
  std::unique_ptr<State> state_;
};

} // namespace switchyard::host
