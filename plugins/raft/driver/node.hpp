#pragma once

#include <switchyard/loops.hpp>
#include <switchyard/workers.hpp>

#include <plugins/raft/core/core.hpp>
#include <plugins/raft/driver/calls.hpp>
#include <plugins/raft/driver/directory_lock.hpp>
#include <plugins/raft/driver/hand_over.hpp>
#include <plugins/raft/driver/machine.hpp>
#include <plugins/raft/driver/metrics.hpp>
#include <plugins/raft/driver/stored.hpp>
#include <plugins/raft/driver/tellings.hpp>
#include <plugins/raft/driver/wire.hpp>

#include <array>
#include <atomic>
#include <condition_variable>
#include <mutex>

namespace switchyard::raft {

struct NodeSettings {
  Settings core;
  LogSettings log;
  std::string data_dir;
  std::uint64_t snapshot_threshold = 16384;  ///< entries after which a snapshot is taken
  std::uint64_t trailing_entries = 10240;    ///< kept in the log behind a snapshot
  std::uint64_t snapshot_bytes = 128U << 20; ///< bounds both: see log_allowance()
  std::uint64_t entry_bytes_max = 64U << 20;
  std::chrono::nanoseconds write_limit = std::chrono::seconds{10}; ///< then the disk stands still
  std::chrono::nanoseconds apply_limit = std::chrono::seconds{30}; ///< and another plugin's code
  /// How long step_aside() waits for commands to be applied: the host's default for the pause.
  std::chrono::nanoseconds commands_limit = std::chrono::seconds{1};
  /// How long quiet() waits for the disk and for other plugins; the host waits for 10 s.
  std::chrono::nanoseconds quiet_limit = std::chrono::seconds{4};
  /// Of one sync before a hand-over: opening the directory takes some six, within those 10 s too.
  std::chrono::nanoseconds sync_limit = std::chrono::seconds{1};
};

/// Who has sent a request: a connection.
class Requester {
public:
  virtual ~Requester() = default;

  /// The loop that it lives on. Any thread.
  [[nodiscard]] virtual std::uint32_t loop() const noexcept = 0;

  /// The answer to its request number `slot`. [its loop]
  virtual void answered(std::uint64_t slot, Bytes answer) = 0;

  /// The bytes that follow request `slot` are wanted; without this they are to be dropped.
  /// [its loop]
  virtual void go_ahead(std::uint64_t slot, std::uint64_t receipt) = 0;
};

/// One request that has arrived.
struct Incoming {
  std::shared_ptr<Requester> from;
  std::uint64_t slot = 0;
  raftwire::Request request; ///< points into bytes that hold during the call
};

/// One answer that has arrived, or that none will.
struct Outcoming {
  SendId send = 0;
  AnswerBody answer;
  std::string_view error;
  bool failed = false;
  bool closed = false; ///< failed, as the peer has closed the connection behind the request
};

/// One server of a cluster: the core, its log, and the threads that carry out what it says.
///
/// The core and the log are behind one lock, which is never held while anything waits:
/// whoever has an event takes it, lets the core decide, notes what is to be done, and
/// does it once the lock is free. Two threads share two jobs, each done by one at a time: to write
/// all that has come together during the last write, and to call the state machine. So who has
/// written a command applies it without waking anybody, and neither job ever waits for the other.
class Node {
public:
  /// Where requests go out. [home]
  class Network {
  public:
    virtual void send(std::vector<Outgoing> requests) = 0;

    /// When it wants to be asked again; Time::max(): not.
    virtual Time advance(Time now) = 0;

    /// Forgets all requests that it was given: nobody asks what has become of them.
    virtual void forget() = 0;

  protected:
    ~Network() = default;
  };

  /// The loop that requests go out from, and that keeps the time.
  static constexpr std::uint32_t kHome = 0;

  Node(const Host& host, const Metrics& metrics, NodeSettings settings, Network& network);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  /// Opens the data directory and begins. `founders` is written first if there is nothing yet.
  /// Throws Failure. [control]
  void begin(const raftwire::Configuration& founders);

  /// Ends all calls and threads; the last write is finished. May begin() again. [control]
  void end();

  // From one version of the plugin to the next. [control], except where it says otherwise

  /// Takes no calls any more, and waits for the commands among those that it has. Then lets the
  /// others end and hands leadership over, as far as a third of an election time-out allows, and
  /// half a second. Throws Failure, and nothing has changed.
  void step_aside();

  /// Lets nothing change any more, and returns once all is durable, the answers that have waited
  /// for that are posted to their loops, and no code of another plugin runs. Throws Failure.
  [[nodiscard]] HandOver quiet();

  /// Takes no event any more: when quiet() has failed, before go_on().
  void hush();

  /// Goes on as before, but that all its requests have failed; the network has none. [home]
  void go_on();

  /// end(), but for the lock of the directory, which another may share: it can still go back.
  void let_go();

  /// The lock of the directory. Until end().
  [[nodiscard]] int lock() const noexcept { return lock_->descriptor(); }

  /// In the place of begin(): goes on where another one has let go, whose lock is `lock`. Throws
  /// Failure when what it finds is not what was handed over.
  void take_over(const HandOver& handed, int lock);

  /// After end(). [home]
  void stop_timer() noexcept { timer_.stop(); }

  // Connections.

  /// Requests that have arrived together. Any loop.
  void receive(std::vector<Incoming> requests);

  /// [home]
  void answered(const std::vector<Outcoming>& answers);

  /// Bytes of a snapshot that was told to go ahead; `then` is called once they are written, or
  /// dropped. Any thread.
  void receive_snapshot(std::uint64_t receipt, Bytes bytes, std::function<void()> then);

  /// All bytes of it have come, or no more will. Any thread.
  void end_snapshot(std::uint64_t receipt, bool whole);

  /// For long reads from the disk, so that no loop waits for them.
  [[nodiscard]] Workers& files() noexcept { return files_; }

  /// Drops there what may hold the last descriptor of a removed file: to close that frees its
  /// blocks, some 1 s a GiB. Any thread.
  void close_later(std::shared_ptr<const void> holder) {
    files_.post([held = std::move(holder)] {});
  }

  /// The file of the snapshot that is to be sent; null: the core knows a newer one. Any thread.
  [[nodiscard]] std::shared_ptr<const SnapshotFile> snapshot_of(const SnapshotMeta& meta);

  /// That one cannot be sent to its end: the next is taken as soon as there can be one. Any thread.
  void cannot_read(const SnapshotMeta& meta);

  // Applications. As in switchyard/raft/consensus.h. Any thread.

  sy_status call(Call call);
  void durable(std::uint64_t index);
  sy_status state(sy_raft_tell tell, void* context);

  /// What a leader knows of another server.
  struct Follower {
    std::string id;
    std::uint64_t match; ///< the last entry that is durable there
    std::optional<bool>
        answers;           ///< within a heartbeat_timeout; nothing: a voter has not had so long
    std::string trouble;   ///< as Progress
    std::uint64_t brought; ///< as Progress; 0 until that is known
  };

  /// Nothing when this server does not lead.
  [[nodiscard]] std::optional<std::vector<Follower>> followers();

  /// They end() and begin(). Throw Failure. [a thread of the plugin, while nobody else does either]
  void bootstrap(const raftwire::Configuration& founders);
  void recover();

  /// [control]
  void bind(const std::shared_ptr<const Machine>& machine);
  void unbind(sy_registration* registration);

  /// Takes `come` (null: nobody) in the place of whoever is among `gone`; entries that come
  /// meanwhile wait for it.
  void exchange(std::span<sy_registration* const> gone, const std::shared_ptr<const Machine>& come);

  /// Hands leadership over, if there is somebody; `then` is called once. [control]
  void leave(std::function<void()> then);

  /// The same, for good. A restore is abandoned if it can be, for a plugin that drains cannot dial;
  /// else it ends first: this server would contradict the next leader with a state that nobody
  /// else has. So does a transfer, beside which there can be no other. [control]
  void drain(std::function<void()> then);

  /// Throws Failure. [control]
  void health();

  [[nodiscard]] const NodeSettings& settings() const noexcept { return settings_; }

  [[nodiscard]] raftwire::Header header() const noexcept;
  [[nodiscard]] Time now() const noexcept;

private:
  struct Origin {
    std::shared_ptr<Requester> from;
    std::uint64_t slot;
  };

  struct Delivery {
    std::shared_ptr<Requester> to;
    std::uint64_t slot;
    Bytes answer;
    std::uint64_t receipt = 0; ///< not 0: go ahead
  };

  /// A snapshot that is coming in. The files thread only, but for `cancelled`.
  struct Receipt {
    SnapshotMeta meta;
    std::optional<SnapshotWriter> writer; ///< none: its bytes are of no use here
    boost::system::error_code failed;
    std::atomic<bool> cancelled = false;
    std::shared_ptr<const SnapshotFile> file; ///< once it is whole
    bool whole = false;                       ///< the node's lock: waits to be restored
    std::optional<CallId> call{};             ///< whose state it is, unless a leader's
  };

  /// A snapshot that is taken here.
  struct Captured {
    SnapshotMeta meta;
    std::uint64_t last_command; ///< in it: a state machine never hears of the entries behind that
  };

  /// What a turn leaves to be done without the lock.
  struct Effects {
    std::vector<Finished> finished;
    std::vector<std::string> violations;
    int wakes = 0; ///< threads: one that is woken under the lock has to wait for that at once
  };

  template <class Event>
  void turn(Event event);
  void after_turn(Effects& effects);

  // node_actions.cpp
  void act(Effects& effects);
  void carry_out(SaveBallot& action, Effects& effects);
  void carry_out(Append& action, Effects& effects);
  void carry_out(InstallSnapshot& action, Effects& effects);
  void carry_out(Compact& action, Effects& effects);
  void carry_out(Apply& action, Effects& effects);
  void carry_out(Answer& action, Effects& effects);
  void carry_out(ReceiveSnapshot& action, Effects& effects);
  void carry_out(DropSnapshot& action, Effects& effects);
  void carry_out(Send& action, Effects& effects);
  void carry_out(CallDone& action, Effects& effects);
  void carry_out(LeaderChanged& action, Effects& effects);
  void carry_out(Violation& action, Effects& effects);
  void gather(const Replicate& message, Outgoing& into);
  void deliver(Delivery delivery);

  // node_calls.cpp
  void start_calls();
  void start_call(CallId id, Time now, Effects& effects);

  // node_restore.cpp
  void start_restore(CallId id, const Call::Restore& restore, Time now, Effects& effects);
  void begin_file(Receipt& receipt);
  void copy_state(
      RequestId request,
      const std::shared_ptr<Receipt>& receipt,
      const std::shared_ptr<const int>& file,
      std::uint64_t offset);
  void refuse_state(
      const Receipt& receipt, sy_status status, const std::string& error, Effects& effects);

  // node_loops.cpp
  void flush(std::uint32_t loop);
  void wake_home();
  void home_turn();
  void arm();
  static void timer_fired(void* self) noexcept;

  // node.cpp
  [[nodiscard]] Stored
  open_locked(const std::function<Stored()>& open, int handed = -1, std::uint64_t token = 0);
  [[nodiscard]] Stored open_directory() const;
  void begin(Stored stored, const std::function<void()>& prepare);
  void warn_of_address() const;
  void warn_of_name(const raftwire::Configuration& members) const;
  void work();
  void forget_machine_error();
  void begin_again();
  void forget_requests();
  void remove_received(const SnapshotMeta& meta);

  // node_hand_over.cpp
  void try_disk();
  void wait_for_commands(std::unique_lock<std::mutex>& lock);
  void drop_receipts(Core& core, Time time, Effects& effects);

  [[nodiscard]] bool closed() const noexcept { return !core_ || ending_ || quiet_; }

  sy_status add_call(Call call, bool own);
  void campaign();

  // node_disk.cpp
  static constexpr const char* kDiskStandsStill =
      "a write to the disk has not ended for io_timeout";
  [[nodiscard]] bool disk_stands_still() const;
  [[nodiscard]] bool write_due() const;
  void write_batch(std::unique_lock<std::mutex>& lock);
  void check_directory();

  // node_apply.cpp
  [[nodiscard]] bool machine_due() const;

  [[nodiscard]] bool machine_usable() const {
    return machine_ != nullptr && machine_error_.empty();
  }

  [[nodiscard]] bool installed() const { return restored_ == 0 || install_written_; }

  void run_machine(std::unique_lock<std::mutex>& lock);
  [[nodiscard]] bool place_machine(std::unique_lock<std::mutex>& lock);
  [[nodiscard]] bool lacks_no_command(std::uint64_t applied, std::uint64_t last);
  void apply_some(std::unique_lock<std::mutex>& lock);
  void machine_failed(std::string text);
  [[nodiscard]] std::uint64_t silence() const; ///< sy_raft_state.last_contact; under the lock
  [[nodiscard]] bool machine_stands_still() const;
  [[nodiscard]] bool caller_stands_still() const;
  void give_way();
  void tell_leadership(std::unique_lock<std::mutex>& lock);
  void machine_has(std::optional<std::uint64_t> applied, std::uint64_t restored);
  void tell_callers(const Effects& effects);
  void tell_ended(const Effects& effects, std::unique_lock<std::mutex>& lock);
  void restore_received(std::unique_lock<std::mutex>& lock);
  [[nodiscard]] std::uint64_t log_allowance() const;
  [[nodiscard]] bool log_calls_for_snapshot() const;
  void maybe_take_snapshot(std::unique_lock<std::mutex>& lock);
  void refuse_snapshot_calls(std::unique_lock<std::mutex>& lock);
  static constexpr const char* kSnapshotUnreadable =
      "the latest snapshot, which another server needs, cannot be read: another takes its place "
      "once something has been written since; if that fails, \"switchyard cluster snapshot\"";
  [[nodiscard]] std::uint64_t snapshot_index() const; ///< of snapshot_; 0: there is none
  [[nodiscard]] bool snapshot_is_unreadable() const;
  [[nodiscard]] bool can_mend_snapshot() const;
  void snapshot_taken(
      const Captured& captured, std::shared_ptr<const SnapshotFile> file, const std::string& error);
  void announce_saved();
  [[nodiscard]] std::uint64_t entries_to_keep() const;

  const Host host_;
  const Loops loops_;
  const Metrics& metrics_;
  NodeSettings settings_;
  Network& network_;
  Tellings tellings_;

  std::mutex mutex_; ///< of everything below it
  std::optional<DirectoryLock> lock_;
  std::unique_ptr<Disk> disk_;
  std::unique_ptr<Log> log_;
  std::optional<BallotFile> ballots_; ///< of who writes, while the threads run
  std::unique_ptr<Core> core_;        ///< null: not begun, or ended
  bool ending_ = false;
  bool refusing_ = false;            ///< calls
  bool quiet_ = false;               ///< no event is taken
  bool led_ = false;                 ///< when it was made quiet
  std::condition_variable work_;     ///< a job is due, or the end
  std::condition_variable progress_; ///< while it is either: a call has ended, a batch is written

  std::unordered_map<RequestId, Origin> requests_;
  RequestId last_request_ = 0;
  std::vector<std::vector<Delivery>> deliveries_; ///< by loop
  std::vector<bool> flush_posted_;                ///< by loop
  std::vector<Outgoing> outgoing_;
  Time armed_for_ = Time::max();
  bool home_posted_ = false;

  Calls calls_;
  std::vector<CallId> new_calls_;  ///< not yet with the core
  Time gives_commands_up_until_{}; ///< to a hand-over, as one has been refused for them

  // What is to be written.
  WriteId wanted_ = 0;
  WriteId begun_ = 0;
  std::optional<Ballot> ballot_to_write_;
  RequestId installing_ = 0;      ///< its InstallSnapshot is among what is to be written
  std::string outdated_snapshot_; ///< to be removed once the one to install is written
  bool writing_ = false;
  std::chrono::steady_clock::time_point writing_since_;
  std::string disk_error_;

  // The state machine.
  bool machine_runs_ = false;
  std::optional<std::chrono::steady_clock::time_point> applies_since_; ///< a batch
  std::shared_ptr<const Machine> machine_;
  std::vector<std::shared_ptr<const Machine>> displaced_; ///< are to be told
  bool machine_placed_ = false;
  /// The first entry that a leader has replaced since no state machine is placed. After a start the
  /// core does not know all that was committed, and a persistent one does.
  std::uint64_t overwritten_ = UINT64_MAX;
  std::string machine_error_;
  Time machine_failed_at_{};                   ///< since when, if there is one
  std::optional<std::uint64_t> failed_behind_; ///< what was applied then
  std::string snapshot_error_;       ///< why the leader's last was not taken; until something is
  std::optional<Time> machine_seen_; ///< when it last had one, or has begun without
  Time gives_way_after_{};           ///< when it cannot apply and leads again
  std::string inherited_error_;      ///< of the state machine that is about to be bound
  std::uint64_t apply_to_ = 0;
  std::uint64_t applied_ = 0;
  std::optional<LeaderChanged> leadership_; ///< to be told
  LeaderChanged leader_{};
  Time led_until_{};
  std::map<RequestId, std::shared_ptr<Receipt>> receipts_;
  std::vector<RequestId> to_restore_;          ///< received whole
  RequestId restored_ = 0;                     ///< is to be installed; apply waits for that
  std::shared_ptr<const Machine> restored_by_; ///< has its state beside the present one
  bool install_written_ = false;
  bool draining_ = false; ///< no restore begins

  // Snapshots.
  std::shared_ptr<const SnapshotFile> snapshot_; ///< the latest, durable
  std::shared_ptr<const SnapshotFile>
      known_snapshot_;                     ///< the latest that the core knows, and sends
  std::optional<SnapshotMeta> unreadable_; ///< as cannot_read() was last told
  bool mend_untried_ = false;              ///< no snapshot has been begun for that
  bool taking_snapshot_ = false;
  std::uint64_t snapshot_tried_ = 0;    ///< not again before so many more are applied
  std::uint64_t applied_bytes_ = 0;     ///< of the log, since that or the latest snapshot
  std::vector<CallId> snapshot_calls_;  ///< that wait for a capture
  std::vector<CallId> captured_for_;    ///< that wait for the snapshot which is being written
  std::optional<Captured> unannounced_; ///< durable, but the state machine is not so far
  unsigned overtaken_ = 0;              ///< such ones in a row, by the next
  std::uint64_t machine_durable_ = 0;
  std::atomic<bool> cancelled_ = false;

  Timer timer_; ///< [home]
  std::array<Thread, 2> threads_;
  Workers files_;
  Workers snapshots_;
};

template <class Event>
void Node::turn(Event event) {
  Effects effects;
  {
    const std::lock_guard lock{mutex_};
    if (closed()) return;
    event(*core_, now(), effects);
    act(effects);
  }
  after_turn(effects);
}

} // namespace switchyard::raft
