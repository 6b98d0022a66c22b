#include <host/connection/plugin_place.hpp>
#include <host/isolate/child_lane.hpp>

#include <cstdlib>
#include <fcntl.h>
#include <utility>

namespace switchyard::host {
namespace {

/// Numbers of connections that begin here (dialled, adopted) are above those of the host.
constexpr std::uint64_t kNumbersHere = std::uint64_t{1} << 47;

/// For so long connections are taken in one turn of the loop, and one more: the host refills the
/// channel, and those that a slow plugin has already would never be served.
constexpr std::chrono::milliseconds kTurn{1};

bool is_passed(std::uint64_t id) noexcept {
  return (id & kNumbersHere) == 0;
}

} // namespace

ChildLane::ChildLane(LoopStages& loop, FileDescriptor channel)
    : loop_{loop},
      channel_{std::move(channel)},
      readable_{loop.loop.executor(), ::fcntl(channel_.descriptor(), F_DUPFD_CLOEXEC, 0)},
      pause_{loop.loop.executor()} {
  loop_.connections.number_behind(kNumbersHere);
  loop_.connections.on_end([this](std::uint64_t id, CloseReason reason, bool cut) {
    if (is_passed(id)) tell(PassedEnded{id, reason, cut});
  });
}

void ChildLane::serve(const ServedCode& code) {
  code_ = &code;
  wait();
}

void ChildLane::wait() {
  if (waiting_ || !untold_.empty()) return; // push() comes back
  waiting_ = true;
  readable_.async_wait(Descriptor::wait_read, [this](boost::system::error_code error) {
    if (error) return; // the loop is going away, and this with it
    waiting_ = false;
    take_for(kTurn);
    wait();
  });
}

void ChildLane::take_for(Loop::Clock::duration limit) {
  const auto until = Loop::Clock::now() + limit;
  // While the host has not been told of one, it would give that one to another process as well.
  while (code_ != nullptr && untold_.empty()) {
    if (untaken_) {
      const std::chrono::nanoseconds arrival{untaken_->passed.arrival};
      take_announced();
      if (Loop::Clock::now() < until) continue;
      if (!channel_.readable()) break;
      reached_ = Loop::Clock::time_point{arrival};
      return;
    }
    auto received = channel_.receive();
    if (received.heard == Channel::Heard::Nothing) break;
    const auto* passed = std::get_if<Passed>(&received.message);
    // A host that has gone, or that is none: the main thread sees it as well, but this loop would
    // not rest until then.
    if (received.heard != Channel::Heard::Whole || passed == nullptr) std::_Exit(EXIT_FAILURE);
    if (!takes_) continue; // in the channel its socket would outlive a close elsewhere
    untaken_.emplace(Untaken{*passed, std::move(received.descriptor)});
    tell(Taken{});
  }
  reached_ = Loop::Clock::time_point::max();
}

void ChildLane::take_last(Loop::Clock::duration limit) {
  take_for(limit);
  takes_ = false;
  if (!untaken_) return;
  if (!std::holds_alternative<Taken>(untold_.front())) return take_announced();
  untold_.pop_front();
  untaken_.reset();
}

void ChildLane::take_announced() {
  auto [passed, socket] = *std::exchange(untaken_, std::nullopt);
  if (!socket.open() || passed.protocol >= code_->manifest.protocols.size())
    return tell(PassedEnded{passed.id, CloseReason::AtCapacity}); // no descriptor was left for it
  const auto opened =
      Connection::open(loop_.connections, std::move(socket).release(), {}, passed.id);
  if (!opened) return tell(PassedEnded{passed.id, CloseReason::AtCapacity});
  auto& connection = **opened;
  auto place = take_place(code_->services);
  if (!place) return connection.close(CloseReason::Drained);
  connection.route_to(
      std::move(place), code_->manifest.protocols[passed.protocol].name, passed.tag);
  connection.set_listener(*listeners_.insert(passed.listener).first);
  if (passed.tls) {
    connection.secured_elsewhere(
        {passed.alpn, passed.server_name, passed.peer_names, passed.remote, passed.local});
  }
  const auto taken = serve_protocol(connection, passed.protocol, *code_);
  if (!taken) connection.close(taken.error());
}

void ChildLane::tell(const Message& message) {
  untold_.push_back(message);
  if (untold_.size() == 1) push();
}

/// As much as the host takes; there are two for each connection at most.
void ChildLane::push() {
  const auto go_on = [this](boost::system::error_code error) {
    if (error) return;
    push();
    take_for(kTurn);
    wait();
  };
  while (!untold_.empty()) {
    const auto sent = channel_.send(untold_.front());
    if (sent == Channel::Sent::Never) return untold_.clear();
    if (sent == Channel::Sent::Later) return readable_.async_wait(Descriptor::wait_write, go_on);
    if (sent == Channel::Sent::NoMemory) {
      pause_.expires_after(Channel::kPause);
      return pause_.async_wait(go_on);
    }
    untold_.pop_front();
  }
}

} // namespace switchyard::host
