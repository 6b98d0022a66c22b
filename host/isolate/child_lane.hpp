#pragma once

#include <host/isolate/channel.hpp>
#include <host/serve/give_to_plugin.hpp>
#include <host/serve/stages.hpp>

#include <boost/asio/posix/basic_stream_descriptor.hpp>

#include <atomic>
#include <deque>
#include <optional>
#include <set>
#include <string>

namespace switchyard::host {

/// The other end of a Lane: gives the plugin what the host has passed, and tells the host of each
/// end. In the process of the plugin, on the loop.
class ChildLane {
public:
  /// `loop` outlives it. The first thing on the loop.
  ChildLane(LoopStages& loop, FileDescriptor channel);

  /// Begins to take connections for `code`, which outlives the loop.
  void serve(const ServedCode& code);

  /// Takes what is there, for about `limit` at most, and nothing after it: what the host has not
  /// been told of by then, it gives to another generation.
  void take_last(Loop::Clock::duration limit);

  /// Whether connections wait for the plugin, and the last one that it has got to had arrived
  /// before `time`. As of the last turn. Any thread.
  [[nodiscard]] bool is_behind(Loop::Clock::time_point time) const noexcept {
    return reached_.load(std::memory_order_relaxed) < time;
  }

private:
  using Descriptor = boost::asio::posix::basic_stream_descriptor<Loop::Executor>;

  /// The host has not been told yet that it has arrived.
  struct Untaken {
    Passed passed;
    FileDescriptor socket;
  };

  void wait();
  void take_for(Loop::Clock::duration limit);
  void take_announced();
  void tell(const Message& message);
  void push();

  LoopStages& loop_;
  Channel channel_;
  Descriptor readable_; ///< the same socket, for the reactor
  Loop::Timer pause_;
  bool waiting_ = false;
  bool takes_ = true;
  const ServedCode* code_ = nullptr;
  std::optional<Untaken> untaken_;
  /// The arrival of the last connection that was taken; the end of time when no more wait.
  std::atomic<Loop::Clock::time_point> reached_{Loop::Clock::time_point::max()};
  std::deque<Message> untold_;                   ///< the host does not read, now
  std::set<std::string, std::less<>> listeners_; ///< names that connections refer to
};

} // namespace switchyard::host
