#pragma once

#include <switchyard/raft/consensus.hpp>

#include <plugins/catalog/machine/closing_states.hpp>
#include <plugins/catalog/machine/lock_delays.hpp>
#include <plugins/catalog/query/watches.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <plugins/catalog/store/store.hpp>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace switchyard::catalog {

/// The state machine of the replicated log: what RaftMachine<Machine> asks for. Its state is in
/// directories state-N below `directory`, of which the file `current` names one.
class Machine {
public:
  using Sink = std::function<void(std::span<const std::byte>)>;
  using Source = std::function<std::span<const std::byte>()>;
  using Told = std::function<void(const sy_raft_leadership&)>;

  /// Opens the state, which is made where there is none. Throws Failure. `closing`, `watches`
  /// and `lock_delays` outlive this; `leadership` is told as sy_raft_machine.leadership.
  Machine(
      const Host& host,
      std::string directory,
      ClosingStates& closing,
      Watches& watches,
      LockDelays& lock_delays,
      const RaftConsensus& raft,
      Told leadership);

  /// The state now. Any thread.
  [[nodiscard]] std::shared_ptr<const Snapshot> snapshot() const;

  /// How often a snapshot has taken the place of the state in this directory. Any thread.
  [[nodiscard]] std::uint64_t restores() const;

  /// As Store::damage(), of the state now.
  [[nodiscard]] std::string damage() const { return store()->damage(); }

  /// As Store::close(), once raft calls this no more.
  [[nodiscard]] Store::Unread close() { return store()->close(); }

  /// Snapshots that are being written or read end soon, with Failure: raft has others later. Any
  /// thread.
  void leave() noexcept { leaving_ = true; }

  /// Throws Failure when `command` is one that could not be applied now, at which every server of
  /// the cluster would halt. Changes nothing. Any thread.
  void check(std::span<const std::byte> command) const;

  /// Lets `change` be made, at the next index, to a state that is dropped. Any thread.
  void rehearse(const std::function<void(Changes&, std::uint64_t index, const sessions::Delayed&)>&
                    change) const;

  // What RaftMachine asks for.
  std::uint64_t applied();
  std::vector<std::string>
  apply(std::span<const sy_raft_entry> entries, const Changes::GoOn& go_on);
  std::function<void(Sink)> capture();
  void restore(std::uint64_t index, const Source& source);
  void restored(bool keep);

  void leadership(const sy_raft_leadership& leadership) { leadership_(leadership); }

private:
  [[nodiscard]] std::shared_ptr<Store> open(const std::string& name);
  [[nodiscard]] bool is_current(const std::string& name) const;
  [[nodiscard]] std::shared_ptr<Store> store() const;
  void throw_if_leaving() const;

  const Host host_;
  const std::string directory_;
  ClosingStates& closing_;
  Watches& watches_;
  LockDelays& lock_delays_;
  const RaftConsensus& raft_;
  const Told leadership_;
  std::atomic<bool> leaving_ = false;
  mutable std::mutex mutex_;
  std::string name_; ///< of the directory of store_, which asks for it as it ends
  std::string beside_name_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Store> beside_; ///< what restore() has made
  std::uint64_t flushed_ = 0;     ///< when a flush was last begun
};

} // namespace switchyard::catalog
