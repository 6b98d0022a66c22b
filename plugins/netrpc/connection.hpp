#pragma once

#include <switchyard/connection.h>

#include <plugins/netrpc/deadlines.hpp>

#include <boost/intrusive/list.hpp>

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace switchyard::netrpc {

class Loop;

/// One connection as bytes in and bytes out: what tags 0, 4 and 7 and dialled sessions have in
/// common. It reads into the loop's scratch, hands on what came, and writes what has been put out
/// with one call at the end of the turn. It reads no more while a peer takes too little, and ends
/// with a peer that takes nothing. [loop]
///
/// Everything that can happen begins in an entry point and ends in end_turn(), which is where the
/// connection deletes itself; so a derived class may call end() at any depth.
class Connection : public boost::intrusive::list_base_hook<
                       boost::intrusive::link_mode<boost::intrusive::safe_link>> {
public:
  Connection(Loop& loop, sy_connection* connection);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Begins to read, behind what another generation has `read_ahead`. The connection may be gone
  /// afterwards.
  void start(std::span<const std::byte> read_ahead = {});

  /// Ends when the work in progress is done, or goes to the next generation then. The connection
  /// may be gone afterwards.
  void drain();

  /// Ends now: the connection is gone afterwards.
  void abort();

  /// Ends the turn that Loop::defers_end_of_turn() has put off. The connection may be gone
  /// afterwards.
  void end_deferred_turn();

  [[nodiscard]] Loop& loop() const noexcept { return loop_; }

  /// "ip:port" of the peer.
  [[nodiscard]] const std::string& remote() const noexcept { return remote_; }

protected:
  virtual ~Connection();

  // What a derived class does.

  /// Bytes came; borrowed.
  virtual void receive(std::span<const std::byte> bytes) = 0;

  /// The peer will send no more.
  virtual void receive_end() = 0;

  /// Finishes what is in progress and then calls finish(); or, if it has_heir(), comes to rest.
  virtual void begin_drain() = 0;

  /// What an heir would go on from; nullopt while something is in progress.
  [[nodiscard]] virtual std::optional<std::vector<std::byte>> at_rest() { return std::nullopt; }

  /// It has no heir after all: the drain is to end in finish().
  virtual void drain_without_heir() {}

  /// Bytes that are to go out; valid until the next call of one of these three.
  [[nodiscard]] virtual std::span<const std::byte> output() const = 0;
  virtual void consume_output(std::size_t count) = 0;
  [[nodiscard]] virtual std::vector<std::byte> take_output() = 0;

  /// All of output() is on its way.
  virtual void make_progress() = 0;

  /// False while so much waits, to be written or to be worked on, that nothing should be read.
  [[nodiscard]] virtual bool takes_input() const { return queued() < kQueuedBytesMax; }

  /// A read has taken all that had come: how long more is to gather before the next.
  [[nodiscard]] virtual std::chrono::nanoseconds pause_after_read() { return {}; }

  // What it may ask for.

  /// Ends at the end of the turn, without a further byte.
  void end(sy_close_reason reason) noexcept;

  /// Ends once everything is written and the peer has had the time to read it: nothing that comes
  /// is handed on any more.
  void finish(sy_close_reason reason) noexcept;

  [[nodiscard]] bool ending() const noexcept { return end_.has_value() || finish_.has_value(); }

  /// It drains, and goes to the next generation as soon as it is at_rest().
  [[nodiscard]] bool has_heir() const noexcept { return has_heir_; }

  void give_heir_up() noexcept { has_heir_ = false; }

  /// Bytes put out and not taken by the peer.
  [[nodiscard]] std::size_t queued() const { return writing_.size() + output().size(); }

  /// When takes_input() was false last, as Deadlines::now().
  [[nodiscard]] std::chrono::nanoseconds last_held_back() const;

  /// Closes a turn. Called last in an entry point: the connection may be gone afterwards.
  void end_turn();

  /// How much may wait to be written before reading stops.
  static constexpr std::size_t kQueuedBytesMax = 128 * 1024;

private:
  static void readable(void* self, sy_status status, std::size_t transferred);
  static void written(void* self, sy_status status, std::size_t transferred);
  static void overdue(void* self);
  static void pause_over(void* self);

  [[nodiscard]] bool may_read() const;
  void read();
  void pause();
  void wait_to_read();
  void flush();
  void write();
  void pass_on();
  void stay();
  void say_goodbye();
  void lose(sy_status status) noexcept;

  Loop& loop_;
  sy_connection* connection_; ///< null once it is passed on
  std::string remote_;
  std::vector<std::byte> writing_; ///< belongs to the host until written()
  Deadline overdue_;               ///< of writing_, or of the peer's goodbye
  Deadline pause_;                 ///< until then nothing is read
  std::chrono::nanoseconds resumed_{};
  bool input_held_back_ = false;
  bool waiting_to_read_ = false;
  bool turn_deferred_ = false;
  bool has_heir_ = false;
  bool peer_ended_ = false;
  bool said_goodbye_ = false;
  std::optional<sy_close_reason> finish_;
  std::optional<sy_close_reason> end_;
};

} // namespace switchyard::netrpc
