#pragma once

#include <host/check/finding.hpp>
#include <host/check/peer.hpp>
#include <host/check/process_state.hpp>
#include <host/config/isolation.hpp>
#include <host/file/file_descriptor.hpp>

#include <boost/json/object.hpp>
#include <boost/system/result.hpp>
#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::host {

class TlsContexts;

/// argv[1] of the process that serves a plugin under trial.
inline constexpr std::string_view kServedCommand = "serve-on-trial";

/// A plugin whose interfaces the one under trial requires.
struct OtherPlugin {
  std::string file;
  std::string config; ///< JSON object
};

/// What such a process serves. Every protocol has a listener of its own.
struct ServedPlugin {
  std::string file;
  std::string config; ///< JSON object
  std::vector<OtherPlugin> with{};
  std::vector<std::string> protocols{};
  /// From the drain until connections are cut: what one without peers may take on a busy machine.
  std::uint64_t drain_ms = 10'000;
  Isolation isolation = Isolation::None;
  bool hands_back = false; ///< every hand-over of an exclusive plugin fails once it is made
  PeerTls tls = PeerTls::None;
};

/// Its name in the configuration that is made.
inline constexpr std::string_view kUnderTrial = "trial";

/// That of the `number`-th OtherPlugin, from 1.
[[nodiscard]] inline std::string name_of_other(std::size_t number) {
  return "with_" + std::to_string(number);
}

/// What that configuration is called where a sentence names its file.
inline constexpr std::string_view kTrialFile = "plugin check";

/// How often one of its plugins is asked for its health: no case lasts the second of a server.
inline constexpr std::chrono::milliseconds kTrialHealthInterval{50};

/// A whole server in a process of its own, that works in a directory of its own and serves a
/// plugin. Ended and cleaned up by the destructor.
class Served {
public:
  /// Starts it and waits until it is ready; a sentence when it does not come up: what the host
  /// says of the plugin, or how the process ended.
  [[nodiscard]] static boost::system::result<Served, std::string> start(const ServedPlugin& what);

  ~Served();
  Served(Served&&) noexcept;
  Served& operator=(Served&&) = delete;

  [[nodiscard]] std::size_t protocols() const noexcept { return ports_.size(); }

  [[nodiscard]] bool isolated() const noexcept { return isolated_; }

  /// How many plugins are served with it; see name_of_other().
  [[nodiscard]] std::size_t others() const noexcept { return with_.size(); }

  /// A new connection of its protocol number `protocol`; nothing when the server takes none.
  [[nodiscard]] std::optional<Peer> connect(std::size_t protocol) const;

  /// The server's, and the plugin's if it has one.
  [[nodiscard]] std::vector<pid_t> processes() const;

  /// Of these together.
  [[nodiscard]] ProcessState state() const;

  /// The same, once it holds no more than `before` or 5 s have passed: some of what the host does
  /// ends a moment after it has answered.
  [[nodiscard]] ProcessState settled(const ProcessState& before) const;

  /// Bytes that the same have from malloc() and have not freed; 0 when one of them does not tell.
  [[nodiscard]] std::uint64_t allocated() const;

  /// The plugin's part of the status; null when the server does not answer.
  [[nodiscard]] boost::json::object plugin(std::string_view name = kUnderTrial) const;

  /// Replaces the plugin by itself. A sentence when that is refused.
  [[nodiscard]] boost::system::result<void, std::string>
  swap(std::string_view name = kUnderTrial) const;

  /// How many connections have left the queues of its listeners.
  [[nodiscard]] std::uint64_t accepted() const;

  /// Waits, at most `limit`, until they are so many.
  void wait_for_accepted(std::uint64_t count, std::chrono::milliseconds limit) const;

  /// Waits, at most `limit`, until it has no connection open any more; how many are left.
  [[nodiscard]] std::uint64_t connections_left(std::chrono::milliseconds limit) const;

  /// Gives the server the time to ask the plugin for its health, and waits at most `limit` until
  /// that is good. The host's sentence when it is not; an answer that is late counts as good.
  [[nodiscard]] std::string unwell(std::chrono::milliseconds limit) const;

  /// How many connections the plugin has not taken.
  [[nodiscard]] std::uint64_t refused() const;

  /// How many connections of clients the generation that serves has closed with SY_CLOSE_INTERNAL.
  [[nodiscard]] std::uint64_t closed_as_internal() const;

  /// Waits, at most `limit`, until it has taken a signal: two of a kind before that are one.
  void wait_for_drain(std::chrono::milliseconds limit) const;

  /// Sends SIGTERM or SIGINT.
  void signal(int number) const;

  /// Waits for its end: empty when it was orderly, else a clause: "it crashed with SIGSEGV".
  [[nodiscard]] std::string end(std::chrono::milliseconds limit);

  /// How it has ended by itself, as end() says it; empty while it runs. Waits for one that
  /// does not answer any more.
  [[nodiscard]] std::string ended_early();

  /// What the plugin left behind when it was unloaded, in the host's words: "1 thread left"; one
  /// for each generation that had to stay, but no more in a second than its log takes.
  [[nodiscard]] std::vector<std::string> retained() const;

  /// What the host had to do for generations of it that left, in its words: "did not drain within
  /// 2 s and was cut".
  [[nodiscard]] std::vector<std::string> forced() const;

  /// How a drain() of it has failed, in the host's words; empty when none has.
  [[nodiscard]] std::string failed_drain() const;

  /// What its stop() has failed with, or left behind, in a process of its own. In the server's that
  /// is among retained().
  [[nodiscard]] std::vector<std::string> failed_stops() const;
  [[nodiscard]] std::vector<std::string> left_to_process() const;

  /// Where the crash box has seen a crash, and what was printed right before it, as a clause; empty
  /// when it has seen none.
  [[nodiscard]] std::string crash_site() const;

  /// How processes of the plugin have ended that were not to, in the host's words.
  [[nodiscard]] std::vector<std::string> process_ends() const;

  /// The first thing that a sanitizer has found, with its place; empty when none has.
  [[nodiscard]] std::string sanitizer_report() const;

  /// The first close(2) of what was not open, with its place; empty when there has been none.
  [[nodiscard]] std::string stray_close() const;

  /// What the host has seen the plugin do against the ABI, with the remedy: a sentence each.
  [[nodiscard]] std::set<std::string> breaches() const;

  /// Whether it has ceased to have as descriptor 0 what it was started with.
  [[nodiscard]] bool lost_descriptor_zero() const;

  /// The last errors in its log, a clause each.
  [[nodiscard]] std::vector<std::string> errors() const;

private:
  Served() = default;

  /// Empty when the server has gone, which is seen elsewhere.
  [[nodiscard]] boost::json::object status() const;
  [[nodiscard]] std::uint64_t failed() const; ///< connections, refused ones among them
  [[nodiscard]] std::string log() const;
  [[nodiscard]] std::string verdict(int wait_status) const;
  [[nodiscard]] std::string wait_until_ready();
  [[nodiscard]] bool ended_within(std::chrono::milliseconds limit) const;
  [[nodiscard]] std::string other_file(std::string_view name) const;
  [[nodiscard]] std::string site(const std::string& line) const;
  int reap();

  std::string directory_;
  pid_t process_ = 0; ///< 0: reaped
  FileDescriptor ended_;
  std::vector<std::uint16_t> ports_;       ///< of its protocols, in their order
  std::shared_ptr<const TlsContexts> tls_; ///< of its peers; null: they speak in clear
  bool isolated_ = false;
  std::vector<OtherPlugin> with_;
};

/// What a process with argv[1] == kServedCommand does; its exit code.
[[nodiscard]] int serve_on_trial();

} // namespace switchyard::host
