#pragma once

#include <switchyard/pump.h>

#include <host/connection/connection.hpp>
#include <host/connection/owner.hpp>
#include <host/isolate/channel.hpp>
#include <host/isolate/message.hpp>

#include <boost/asio/posix/basic_stream_descriptor.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>

namespace switchyard::host {

struct InstanceServices;

/// The way of one loop's connections to the process of an isolated plugin, and what the host keeps
/// of them meanwhile: their place under the limits, or, of one under TLS, all but the clear bytes.
/// While there is no process they wait. On its loop.
class Lane : public std::enable_shared_from_this<Lane> {
public:
  /// How many wait at most while there is no process; else as many as the server takes.
  static constexpr std::size_t kWaitingMax = 1'024;

  /// What a process is ended for.
  enum class Fault : std::uint8_t {
    Nonsense, ///< it has sent what it must not
    Stuck,    ///< it takes no connection
  };

  /// `services`, of the instance, and `owner` outlive it. A connection waits for a process for
  /// `patience` at most, and a process that takes none for `stuck_after` is at `fault`.
  /// `give_anew` as IsolationSurroundings has it.
  Lane(
      ConnectionOwner& owner,
      InstanceServices& services,
      std::chrono::milliseconds patience,
      std::chrono::milliseconds stuck_after,
      std::function<void(Fault)> fault,
      std::function<bool(Connection&)> give_anew);

  /// A process is there, at the other end of `channel`: those that wait go first.
  void open(Channel channel);

  /// The process has gone, and what it had open with it: closed as "internal".
  void cut() { cut(CloseReason::Internal); }

  /// Takes a connection of the `protocol`-th protocol in the manifest, as sy_plugin.serve.
  [[nodiscard]] sy_status take(std::uint32_t protocol, Connection& connection);

  /// The process has drained. Calls `done`, perhaps inside, once everything is on the wire that it
  /// has written under TLS. Not any more once it is cut.
  void when_carried(std::function<void()> done);

  /// Those that wait are given anew: no process of this generation comes for them.
  void give_up_waiting();

  /// So are those that were sent and not taken: the process has said that it takes no more.
  void give_up_untaken();

  /// Cuts what is still on its way to the wire: the time for a drain is over.
  void cut_carried();

  /// Ends what is left, for good.
  void close();

private:
  using Descriptor = boost::asio::posix::basic_stream_descriptor<Loop::Executor>;

  struct Waiting {
    Connection* connection;
    Passed passed;
    Loop::Clock::time_point until;
    FileDescriptor inner{};  ///< under TLS, once it was sent: our end of its socket pair
    FileDescriptor theirs{}; ///< and the other
  };

  /// A connection under TLS, between its wire and the process.
  struct Carried {
    Lane& lane;
    std::uint64_t id;
    sy_pump* pump;
    /// The process's end, until that says that it has closed it: else its death would look like
    /// the end of an answer, and be passed on as close_notify.
    FileDescriptor theirs;
    ConnectionLimit::Slot slot;
  };

  [[nodiscard]] Channel::Sent send(Waiting& waiting) const;
  void send_waiting();
  void take_back_sent();
  void taken(Waiting sent);
  void carry(Waiting sent);
  void ended(const PassedEnded& ended);
  void wait_anew();
  void expire();
  void watch(int looks_left);
  void listen();
  [[nodiscard]] Channel::Heard hear();
  void cut(CloseReason reason);

  ConnectionOwner& owner_;
  InstanceServices& services_;
  const std::chrono::milliseconds patience_;
  const std::chrono::milliseconds stuck_after_;
  const std::function<void(Fault)> fault_;
  const std::function<bool(Connection&)> give_anew_;
  std::optional<Channel> channel_;       ///< none: no process
  std::unique_ptr<Descriptor> readable_; ///< the same socket, for the reactor
  std::uint64_t opened_ = 0;             ///< counts the processes
  bool pushing_ = false;                 ///< a wait until it takes more is under way
  std::deque<Waiting> waiting_;
  std::deque<Waiting> sent_; ///< and not taken yet: were the process to end now, they would wait
  Loop::Timer patience_over_;
  Loop::Timer look_;
  bool watching_ = false;                                          ///< whether `sent_` moves
  bool moved_ = false;                                             ///< since the last look
  std::unordered_map<std::uint64_t, Connection::Holdings> passed_; ///< by id
  std::unordered_map<std::uint64_t, std::unique_ptr<Carried>> carried_;
  /// Of those whose clients have gone, and which the process still has.
  std::unordered_map<std::uint64_t, ConnectionLimit::Slot> deserted_;
  std::function<void()> carried_out_; ///< who waits for the end of all of them
};

} // namespace switchyard::host
