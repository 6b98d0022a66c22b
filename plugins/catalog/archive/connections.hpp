#pragma once

#include <switchyard/interfaces.hpp>
#include <switchyard/outstanding.hpp>
#include <switchyard/raft/restore.h>
#include <switchyard/workers.hpp>

#include <plugins/catalog/archive/line.hpp>
#include <plugins/catalog/archive/state_file.hpp>
#include <plugins/catalog/server.hpp>

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace switchyard::catalog {

/// The connections on which archives of the state come and go, and those to the leader for them. A
/// thread holds the dialogue on each; who comes when all are busy waits for one.
class ArchiveConnections {
public:
  /// `server` outlives this.
  explicit ArchiveConnections(Server& server);

  /// Takes connections from now on. Throws Failure. [control]
  void open();

  /// Takes no more, and ends those there are, after half a second at most for one that is owed an
  /// answer. Throws Failure, and goes on, while raft has a restore from here: that cannot be called
  /// back, and may take minutes. [control]
  void close();

  /// The same for good, whatever raft has. Throws Failure when raft does not answer what it was
  /// given. [control]
  void stop();

  /// Takes no more; `done` is called once the last has ended. [control]
  void leave(std::function<void()> done);

  /// Dials too. Any thread.
  void end_all();

  /// Moves the connection out of `offered`, or says why not. [loop]
  [[nodiscard]] sy_status serve(Connection& offered);

  /// A connection waits for a thread. Any thread.
  [[nodiscard]] bool crowded() const noexcept;

  /// A connection to the server at `address` that speaks this protocol, for `client`; to be given
  /// to end(). Throws Failure. [a thread of this]
  [[nodiscard]] std::shared_ptr<Line> dial(const std::string& address, const Line& client);

  /// Becomes SY_OK when the state here is not stale. [a thread of this]
  [[nodiscard]] std::future<sy_status> verify();

  /// While it is held, close() waits a moment before it ends connections. [a thread of this]
  [[nodiscard]] Outstanding::Token owe_answer() { return answers_.begin(); }

  /// Puts the state in `file` in the place of the cluster's, above `index` of the log. Becomes why
  /// not, empty once it has happened. [a thread of this]
  [[nodiscard]] std::future<std::string> restore(const StateFile& file, std::uint64_t index);

  /// Any thread.
  void end(const std::shared_ptr<Line>& line, sy_close_reason reason);

private:
  struct Dialled;

  void end_work();
  [[nodiscard]] bool begin_restore();
  void restore_ended();
  void begin_dial(std::unique_ptr<Dialled> dialled);
  void cancel_dials() const;
  static void dialled(void* context, sy_status status, sy_connection* raw, const sy_error* error);

  Server& server_;
  const Loops loops_;
  const InterfaceHandle<sy_raft_restore> restore_;
  Workers workers_;
  Outstanding outstanding_;                ///< what raft has still to say
  Outstanding answers_;                    ///< that clients are owed for a restore
  std::atomic<std::size_t> dialogues_ = 0; ///< that are held, or wait for a thread
  std::set<Dialled*> dials_;               ///< under way; only their loop looks here
  std::mutex mutex_;
  bool open_ = false;
  bool closed_ = false;       ///< unlike one that leaves, it lets no dialogue come to its end
  std::size_t restoring_ = 0; ///< with raft
  std::set<std::shared_ptr<Line>> lines_;
  std::function<void()> left_;
};

} // namespace switchyard::catalog
