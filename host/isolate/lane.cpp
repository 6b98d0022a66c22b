#include <host/connection/last_descriptors.hpp>
#include <host/isolate/lane.hpp>
#include <host/services/instance_services.hpp>

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <fcntl.h>
#include <string>
#include <utility>

namespace switchyard::host {
namespace {

/// The plugin has closed a connection under TLS: its client may take for so long not a byte of what
/// was written before.
constexpr std::uint64_t kLinger = 60'000'000'000;

/// The same when the plugin has closed it to be rid of a client that is too slow.
constexpr std::uint64_t kShortLinger = 1'000'000'000;

/// Before that the host sets no limit to what a plugin serves.
constexpr std::uint64_t kNoLimit = INT64_MAX / 2;

/// In how many parts the time is waited out after which a process is stuck: a machine that was
/// paused as a whole uses up one.
constexpr int kLooks = 4;

std::string text(sy_string from) {
  return {from.data == nullptr ? "" : from.data, from.size};
}

Passed describe(const Connection& connection, std::uint32_t protocol) {
  sy_connection_info info{};
  info.struct_size = sizeof info;
  connection.describe(info);
  return {
      .id = info.id,
      .protocol = protocol,
      .tag = info.tag,
      .tls = info.tls != 0,
      .listener = text(info.listener),
      .alpn = text(info.alpn),
      .server_name = text(info.server_name),
      .peer_names = text(info.peer_names),
      .remote = info.remote,
      .local = info.local,
      .arrival = Loop::Clock::now().time_since_epoch().count()};
}

void forgo_goodbye(const sy_pump& pump) {
  static_cast<Connection*>(pump.outward.to)->tls()->forgo_goodbye();
}

/// Copies the beginning of what has come, now: the pump does so in a later turn, which may be after
/// the plugin's drain. That finds the end of `wire`, or its failure, again.
void copy_first(Connection& wire, Connection& inner) {
  std::array<char, 2048> first; // NOLINT: as much as the smallest buffer of a socket takes at once
  std::size_t got = 0;
  if (wire.try_read(first.data(), first.size(), got) != SY_OK || got == 0) return;
  const sy_bytes slice{first.data(), got};
  std::size_t sent = 0;
  if (inner.try_write(&slice, 1, sent) != SY_OK || sent != got)
    static_cast<void>(inner.shutdown_write()); // nothing is to follow a gap
}

} // namespace

Lane::Lane(
    ConnectionOwner& owner,
    InstanceServices& services,
    std::chrono::milliseconds patience,
    std::chrono::milliseconds stuck_after,
    std::function<void(Fault)> fault,
    std::function<bool(Connection&)> give_anew)
    : owner_{owner},
      services_{services},
      patience_{patience},
      stuck_after_{stuck_after},
      fault_{std::move(fault)},
      give_anew_{std::move(give_anew)},
      patience_over_{owner.loop().executor()},
      look_{owner.loop().executor()} {}

void Lane::open(Channel channel) {
  channel_.emplace(std::move(channel));
  // The reactor's own number of it: it closes what it is given.
  const int duplicate = ::fcntl(channel_->descriptor(), F_DUPFD_CLOEXEC, 0);
  readable_ = std::make_unique<Descriptor>(owner_.loop().executor());
  boost::system::error_code error;
  if (duplicate >= 0) readable_->assign(duplicate, error);
  if (duplicate < 0 || error) {
    if (duplicate >= 0) ::close(duplicate);
    fault_(Fault::Nonsense);
    return;
  }
  ++opened_;
  listen();
  send_waiting();
  expire();
}

void Lane::cut(CloseReason reason) {
  if (channel_) static_cast<void>(hear()); // what it has said of connections before its end
  channel_.reset();
  readable_.reset();
  look_.cancel();
  watching_ = false;
  carried_out_ = nullptr; // whoever cuts says so
  for (auto& [id, holdings] : std::exchange(passed_, {})) {
    if (reason == CloseReason::Internal) count_error(services_, id);
    holdings = {};
    owner_.ended_elsewhere(id, reason);
  }
  std::erase_if(carried_, [reason](const auto& each) {
    const auto& carried = *each.second;
    // What the plugin has closed before the end of its process is all here.
    if (reason == CloseReason::Internal && !carried.theirs.open()) return false;
    forgo_goodbye(*carried.pump);
    sy_pump_stop(carried.pump, static_cast<sy_close_reason>(reason));
    return true;
  });
  deserted_.clear();
  if (std::exchange(pushing_, false)) wait_anew();
  take_back_sent();
  expire();
}

/// For a process that was there they have waited without a limit of their own.
void Lane::wait_anew() {
  const auto until = Loop::Clock::now() + patience_;
  for (auto& waiting : waiting_)
    waiting.until = until;
}

void Lane::take_back_sent() {
  while (!sent_.empty()) {
    sent_.back().until = Loop::Clock::now() + patience_;
    waiting_.push_front(std::move(sent_.back()));
    sent_.pop_back();
  }
}

void Lane::give_up_waiting() {
  for (const auto& waiting : std::exchange(waiting_, {})) {
    if (!give_anew_(*waiting.connection)) waiting.connection->close(CloseReason::Drained);
  }
  patience_over_.cancel();
}

void Lane::give_up_untaken() {
  if (channel_ && hear() == Channel::Heard::Fault) fault_(Fault::Nonsense);
  take_back_sent();
  give_up_waiting();
}

void Lane::cut_carried() {
  if (channel_ && hear() == Channel::Heard::Fault) fault_(Fault::Nonsense);
  for (auto& [id, carried] : std::exchange(carried_, {})) {
    forgo_goodbye(*carried->pump);
    sy_pump_stop(carried->pump, SY_CLOSE_DRAINED);
  }
  if (const auto told = std::exchange(carried_out_, nullptr)) told();
}

void Lane::close() {
  cut(CloseReason::Drained);
  give_up_waiting();
}

sy_status Lane::take(std::uint32_t protocol, Connection& connection) {
  Waiting taken{&connection, describe(connection, protocol), Loop::Clock::now() + patience_};
  // Of names that were verified none may be cut short: it would be another one.
  if (taken.passed.peer_names.size() > kTextMax) {
    services_.shared.log.write(
        services_.plugin,
        SY_LOG_WARN,
        "a certificate has too many names for a plugin in a process of its own: issue one with "
        "fewer, or take isolation away remote=" +
            taken.passed.remote);
    connection.close(CloseReason::Limit); // no refusal: that is held against the plugin
    return SY_OK;
  }
  if (!channel_ && waiting_.size() >= kWaitingMax) return SY_BUSY;
  waiting_.push_back(std::move(taken));
  if (channel_ && !pushing_) send_waiting();
  if (waiting_.size() == 1) expire();
  return SY_OK;
}

/// Sends the connections that wait, in their order, for as long as the process takes them.
void Lane::send_waiting() {
  while (channel_ && !waiting_.empty()) {
    const auto sent = send(waiting_.front());
    // The process has gone, which is told elsewhere, too many sockets are on their way (unix(7),
    // ETOOMANYREFS), or memory is short: expire() tries again.
    if (sent == Channel::Sent::Never || sent == Channel::Sent::NoMemory) return;
    if (sent == Channel::Sent::Later) {
      pushing_ = true;
      readable_->async_wait(
          Descriptor::wait_write,
          [self = shared_from_this(), opened = opened_](boost::system::error_code error) {
            if (error || self->opened_ != opened || !self->channel_) return;
            self->pushing_ = false;
            self->send_waiting();
            if (!self->pushing_) self->wait_anew();
            self->expire();
          });
      return;
    }
    sent_.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
    if (!std::exchange(watching_, true)) watch(kLooks);
  }
}

/// Sends the socket, or, where TLS stays here, one end of a pair for the clear bytes.
Channel::Sent Lane::send(Waiting& waiting) const {
  if (!waiting.passed.tls) return channel_->send(waiting.passed, waiting.connection->socket());
  std::array<int, 2> ends{-1, -1};
  const auto paired =
      ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) == 0;
  waiting.inner = FileDescriptor{paired ? ends[0] : -1};
  waiting.theirs = FileDescriptor{paired ? ends[1] : -1};
  if (paired && !is_among_the_last(ends[1])) return channel_->send(waiting.passed, ends[1]);
  waiting.inner = {};
  waiting.theirs = {};
  return channel_->send(waiting.passed); // which is answered as one that could not be received
}

/// From here on the process has it.
void Lane::taken(Waiting sent) {
  if (sent.passed.tls) return carry(std::move(sent));
  passed_.emplace(sent.passed.id, sent.connection->go_elsewhere());
}

/// Copies between the wire, whose TLS stays here, and the process.
void Lane::carry(Waiting sent) {
  // What the server lacks is no error of the plugin.
  if (!sent.inner.open()) return sent.connection->close(CloseReason::AtCapacity);
  const auto uncounted = owner_.next_trial_id(); // the client's connection is counted
  const auto inner = Connection::open(owner_, std::move(sent.inner).release(), {}, uncounted);
  if (!inner) return sent.connection->close(CloseReason::AtCapacity);
  (*inner)->set_within_process(); // as if: the other end is not far
  copy_first(*sent.connection, **inner);
  auto carried = std::make_unique<Carried>(Carried{
      *this, sent.passed.id, nullptr, std::move(sent.theirs), sent.connection->release_slot()});
  const auto done = [](void* context) {
    auto& ended = *static_cast<Carried*>(context);
    auto& lane = ended.lane;
    if (ended.theirs.open()) lane.deserted_.emplace(ended.id, std::move(ended.slot));
    lane.carried_.erase(ended.id);
    if (!lane.carried_.empty()) return;
    if (const auto told = std::exchange(lane.carried_out_, nullptr)) told();
  };
  const auto started = sy_pump_start(
      &services_.host, sent.connection, *inner, kNoLimit, done, carried.get(), &carried->pump);
  if (started == SY_OK) carried_.emplace(sent.passed.id, std::move(carried));
}

void Lane::ended(const PassedEnded& ended) {
  // The limits are ours: over there it is at capacity when it has run out of descriptors.
  const auto failed = ended.reason == CloseReason::Internal ||
                      ended.reason == CloseReason::Refused ||
                      ended.reason == CloseReason::AtCapacity;
  if (deserted_.erase(ended.id) != 0 && failed) count_error(services_, ended.id);
  const auto held = passed_.extract(ended.id); // its place goes with it
  if (held.empty()) {                          // one that is carried, unless its client was faster
    const auto carried = carried_.find(ended.id);
    if (carried == carried_.end()) return;
    carried->second->theirs = {};
    if (failed || ended.cut) forgo_goodbye(*carried->second->pump);
    // What the plugin has written before still goes to the wire, as long as the client takes it.
    // The end of that counts an error.
    const auto reason = failed                                 ? CloseReason::Internal
                        : ended.reason > CloseReason::Internal ? CloseReason::Limit
                                                               : ended.reason;
    const auto linger = reason == CloseReason::TimedOut ? kShortLinger : kLinger;
    return sy_pump_leave(carried->second->pump, static_cast<sy_close_reason>(reason), linger);
  }
  if (failed) count_error(services_, ended.id);
  owner_.ended_elsewhere(ended.id, ended.reason);
}

void Lane::when_carried(std::function<void()> done) {
  give_up_untaken(); // it may also have taken some of which this has not heard
  if (carried_.empty()) return done();
  carried_out_ = std::move(done);
}

/// Gives up those that have waited for too long, and comes back for the next one: soon, if the
/// kernel has refused to pass it.
void Lane::expire() {
  if (pushing_) return; // the process is only slow; watch() tells when it is stuck
  while (!waiting_.empty() && waiting_.front().until <= Loop::Clock::now()) {
    auto& connection = *waiting_.front().connection;
    waiting_.pop_front();
    count_error(services_, connection.id());
    if (!give_anew_(connection)) connection.close(CloseReason::Refused);
  }
  if (waiting_.empty()) return;
  const auto until = waiting_.front().until;
  patience_over_.expires_at(
      channel_ ? std::min(until, Loop::Clock::now() + Channel::kPause) : until);
  patience_over_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
    if (cancelled) return;
    if (!self->pushing_) self->send_waiting();
    self->expire();
  });
}

/// Until all that was sent has been taken.
void Lane::watch(int looks_left) {
  moved_ = false;
  look_.expires_after(stuck_after_ / kLooks);
  look_.async_wait([self = shared_from_this(), opened = opened_, looks_left](
                       boost::system::error_code cancelled) {
    if (cancelled || self->opened_ != opened || !self->channel_) return;
    self->watching_ = !self->sent_.empty();
    if (!self->watching_) return;
    const auto left = self->moved_ ? kLooks : looks_left - 1;
    if (left == 0) return self->fault_(Fault::Stuck);
    self->watch(left);
  });
}

void Lane::listen() {
  readable_->async_wait(
      Descriptor::wait_read,
      [self = shared_from_this(), opened = opened_](boost::system::error_code error) {
        if (error || self->opened_ != opened || !self->channel_) return;
        switch (self->hear()) {
        case Channel::Heard::Nothing: return self->listen();
        case Channel::Heard::Fault: return self->fault_(Fault::Nonsense);
        default: return; // the process has gone, which is told elsewhere
        }
      });
}

/// Takes everything that is there; how that ended.
Channel::Heard Lane::hear() {
  for (;;) {
    const auto received = channel_->receive();
    if (received.heard != Channel::Heard::Whole) return received.heard;
    if (const auto* end = std::get_if<PassedEnded>(&received.message)) {
      ended(*end);
    } else if (std::holds_alternative<Taken>(received.message) && !sent_.empty()) {
      auto first = std::move(sent_.front());
      sent_.pop_front();
      moved_ = true;
      taken(std::move(first));
    } else {
      return Channel::Heard::Fault;
    }
  }
}

} // namespace switchyard::host
