#include <proto/yamux/session.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <limits>
#include <utility>

namespace switchyard::yamux {
namespace {

constexpr std::uint16_t bits(Flag flag) {
  return static_cast<std::uint16_t>(flag);
}

// Go's client gives up two ids earlier than the type does; so do we.
constexpr std::uint32_t kLastId = std::numeric_limits<std::uint32_t>::max() - 2;

} // namespace

Session::Session(Role role, const Limits& limits, std::chrono::nanoseconds now)
    : limits_{&limits},
      deadline_{now + limits.keepalive_interval},
      next_id_{role == Role::Client ? 1u : 2u} {}

boost::system::result<void> Session::receive(std::span<const std::byte> bytes, Events& events) {
  heard_ = heard_ || !bytes.empty();
  while (!bytes.empty()) {
    if (payload_left_ > 0) {
      const auto piece = bytes.first(std::min<std::size_t>(bytes.size(), payload_left_));
      bytes = bytes.subspan(piece.size());
      payload_left_ -= static_cast<std::uint32_t>(piece.size());
      if (is_open(payload_stream_)) events.on_data(payload_stream_, piece);
      if (payload_left_ == 0) on_payload_end(events);
      continue;
    }

    const auto part = bytes.first(std::min(bytes.size(), kHeaderSize - header_filled_));
    std::ranges::copy(part, header_.begin() + header_filled_);
    header_filled_ = static_cast<std::uint8_t>(header_filled_ + part.size());
    bytes = bytes.subspan(part.size());
    if (header_filled_ < kHeaderSize) break;

    header_filled_ = 0;
    const auto header = decode_header(header_);
    if (!header) return header.error();
    if (const auto done = on_frame(*header, events); !done) return done.error();
    if (output_.size() > 2 * limits_->output_bytes_max) return Error::OutputLimit;
  }
  return {};
}

boost::system::result<void> Session::on_frame(const Header& header, Events& events) {
  switch (header.type) {
  case FrameType::Data:
  case FrameType::WindowUpdate: return on_stream_frame(header, events);
  case FrameType::Ping:
    if (header.has(Flag::Syn)) {
      put(FrameType::Ping, bits(Flag::Ack), 0, header.length);
    } else if (farewell_ == header.length) {
      farewell_.reset();
      events.on_farewell_heard();
    }
    return {};
  case FrameType::GoAway: return on_peer_go_away(header.length, events);
  }
  return {};
}

boost::system::result<void> Session::on_stream_frame(const Header& header, Events& events) {
  const auto id = header.stream_id;
  const auto is_data = header.type == FrameType::Data;
  // Payload is drained in any case; of a stream that is not open it goes nowhere.
  if (is_data) {
    payload_left_ = header.length;
    payload_stream_ = 0; // also when open() takes the id before all of it has come
    finish_after_payload_ = false;
  }

  if (header.has(Flag::Syn)) {
    if (const auto opened = on_syn(id, events); !opened) return opened;
  }
  const auto found = find(id);
  if (found == nullptr) return {};
  auto& stream = *found;

  if (header.has(Flag::Rst)) {
    erase(id);
    events.on_reset(id);
    return {};
  }
  if (header.has(Flag::Ack) && !stream.opened_by_peer) acknowledge(stream);
  if (stream.peer_finished && header.has(Flag::Fin)) return Error::UnexpectedFinish;

  if (is_data) {
    if (stream.peer_finished && header.length > 0) return Error::DataAfterFinish;
    if (header.length > stream.receive_window) return Error::WindowExceeded;
    stream.receive_window -= header.length;
    stream.unanswered = 0;
    payload_stream_ = id;
    finish_after_payload_ = header.has(Flag::Fin);
    if (payload_left_ == 0) on_payload_end(events);
    return {};
  }

  if (const auto granted = on_grant(stream, header.length, events); !granted) return granted;
  payload_stream_ = id;
  finish_after_payload_ = header.has(Flag::Fin);
  on_payload_end(events);
  return {};
}

boost::system::result<void> Session::on_syn(std::uint32_t id, Events& events) {
  if (id == 0) return Error::StreamZero;
  if (is_open(id)) return Error::StreamReused;

  if (streams_.size() >= limits_->streams_max || unaccepted_ >= limits_->accept_backlog) {
    put(FrameType::WindowUpdate, bits(Flag::Rst), id, 0);
    return {};
  }
  insert(id).opened_by_peer = true;
  ++unaccepted_;
  retire_if_nearly_full();
  events.on_open(id);
  return {};
}

/// A peer that hears of it while there is room for what it has sent meanwhile loses no stream.
void Session::retire_if_nearly_full() {
  const auto room = std::min(limits_->accept_backlog, limits_->streams_max / 4);
  if (leaving_ || streams_.size() + room < limits_->streams_max) return;
  leaving_ = true;
  put(FrameType::GoAway, 0, 0, static_cast<std::uint32_t>(GoAwayCode::Normal));
}

boost::system::result<void> Session::on_grant(Stream& stream, std::uint32_t bytes, Events& events) {
  if (bytes > std::numeric_limits<std::uint32_t>::max() - stream.send_window) {
    return Error::WindowOverflow;
  }
  stream.send_window += bytes;
  if (!stream.wants_to_write || stream.send_window == 0) return {};
  if (output_.size() >= limits_->output_bytes_max) {
    held_back_ = true;
    return {};
  }
  stream.wants_to_write = false;
  events.on_writable(stream.id);
  return {};
}

// FIN counts once the payload it came with has been handed on.
void Session::on_payload_end(Events& events) {
  const auto id = payload_stream_;
  const auto found = find(id);
  if (!std::exchange(finish_after_payload_, false) || found == nullptr) return;

  found->peer_finished = true;
  if (found->finished) erase(id);
  events.on_finish(id);
}

boost::system::result<void> Session::on_peer_go_away(std::uint32_t code, Events& events) {
  switch (static_cast<GoAwayCode>(code)) {
  case GoAwayCode::Normal:
    if (!std::exchange(peer_going_away_, true)) events.on_go_away();
    return {};
  case GoAwayCode::ProtocolError: return Error::PeerProtocolError;
  case GoAwayCode::InternalError: return Error::PeerInternalError;
  }
  return Error::UnknownGoAway;
}

void Session::resume(Events& events) {
  if (!held_back_ || output_.size() >= limits_->output_bytes_max) return;
  held_back_ = false;
  // By id, because a handler may open or drop streams; once around, behind whoever was the last.
  const auto end = resumed_;
  auto last = end;
  bool around = false;
  while (true) {
    if (output_.size() >= limits_->output_bytes_max) {
      held_back_ = true;
      return;
    }
    const auto next =
        std::find_if(streams_.upper_bound(last), streams_.end(), [](const auto& each) {
          return each.second.wants_to_write && each.second.send_window > 0;
        });
    if (next == streams_.end() || (around && next->first > end)) {
      if (std::exchange(around, true)) return;
      last = 0;
      continue;
    }
    last = resumed_ = next->first;
    next->second.wants_to_write = false;
    events.on_writable(last);
  }
}

boost::system::result<std::uint32_t> Session::open() {
  if (leaving_ || peer_going_away_) return Error::GoingAway;
  if (opening_ >= limits_->accept_backlog) return Error::BacklogFull;
  if (streams_.size() >= limits_->streams_max) return Error::StreamLimit;
  while (next_id_ < kLastId && is_open(next_id_))
    next_id_ += 2;
  if (next_id_ >= kLastId) return Error::IdsExhausted;

  const auto id = std::exchange(next_id_, next_id_ + 2);
  insert(id);
  ++opening_;
  put(FrameType::WindowUpdate, bits(Flag::Syn), id, 0);
  return id;
}

void Session::accept(std::uint32_t id) {
  auto& stream = at(id);
  BOOST_ASSERT(stream.opened_by_peer && !stream.acknowledged);
  acknowledge(stream);
  put(FrameType::WindowUpdate, bits(Flag::Ack), id, 0);
}

std::size_t Session::write(std::uint32_t id, std::span<const std::byte> bytes) {
  auto& stream = at(id);
  BOOST_ASSERT(!stream.finished);
  BOOST_ASSERT(stream.acknowledged || !stream.opened_by_peer);

  const auto room = limits_->output_bytes_max - std::min(limits_->output_bytes_max, output_.size());
  const auto count = std::min({bytes.size(), std::size_t{stream.send_window}, room});
  if (count > 0) {
    output_.append_data(id, bytes.first(count));
    stream.send_window -= static_cast<std::uint32_t>(count);
    stream.unanswered = std::min(stream.unanswered + static_cast<std::uint32_t>(count), kWindow);
  }
  if (count < bytes.size()) {
    stream.wants_to_write = true;
    held_back_ = held_back_ || count == room;
  }
  return count;
}

void Session::finish(std::uint32_t id) {
  auto& stream = at(id);
  BOOST_ASSERT(!stream.finished);
  BOOST_ASSERT(stream.acknowledged || !stream.opened_by_peer);

  put(FrameType::WindowUpdate, bits(Flag::Fin), id, 0);
  stream.finished = true;
  stream.wants_to_write = false;
  if (stream.peer_finished) erase(id);
}

void Session::reset(std::uint32_t id) {
  erase(id);
  put(FrameType::WindowUpdate, bits(Flag::Rst), id, 0);
}

void Session::consumed(std::uint32_t id, std::size_t count) {
  const auto found = find(id);
  if (found == nullptr) return;

  BOOST_ASSERT(count <= kWindow - found->receive_window - found->grantable);
  found->grantable += static_cast<std::uint32_t>(count);
  if (found->grantable < kWindow / 2 || found->peer_finished) return;

  put(FrameType::WindowUpdate, 0, id, found->grantable);
  found->receive_window += std::exchange(found->grantable, 0u);
}

void Session::say_farewell() {
  leaving_ = true;
  put(FrameType::GoAway, 0, 0, static_cast<std::uint32_t>(GoAwayCode::Normal));
  farewell_ = next_ping_++;
  put(FrameType::Ping, bits(Flag::Syn), 0, *farewell_);
}

std::optional<std::vector<RestingStream>> Session::at_rest(const Unread& unread) const {
  if (header_filled_ > 0 || payload_left_ > 0 || output_.size() > 0) return std::nullopt;
  const auto left_of = [&](std::uint32_t id, const auto& stream) {
    return unread && !stream.finished ? unread(id) : std::span<const std::byte>{};
  };
  for (const auto& [id, stream] : streams_) { // before anything is copied
    const auto known = stream.receive_window + stream.grantable + left_of(id, stream).size();
    const auto accepted = stream.opened_by_peer && stream.acknowledged;
    if (!stream.finished && known != kWindow) return std::nullopt;
    if (!accepted || stream.peer_finished || stream.wants_to_write) return std::nullopt;
  }
  std::vector<RestingStream> resting;
  for (const auto& [id, stream] : streams_) {
    const auto left = left_of(id, stream);
    resting.push_back({id, stream.send_window, stream.receive_window, stream.finished});
    resting.back().unread.assign(left.begin(), left.end());
  }
  return resting;
}

void Session::go_on_with(std::span<const RestingStream> streams) {
  BOOST_ASSERT(streams_.empty());
  for (const auto& stream : streams) {
    insert(stream.id) = {
        .id = stream.id,
        .send_window = stream.send_window,
        .receive_window = stream.receive_window,
        .grantable =
            kWindow - stream.receive_window - static_cast<std::uint32_t>(stream.unread.size()),
        .opened_by_peer = true,
        .acknowledged = true,
        .finished = stream.finished};
  }
}

boost::system::result<void> Session::advance(std::chrono::nanoseconds now) {
  if (now < deadline_) return {};
  if (std::exchange(heard_, false)) {
    probing_ = false;
    deadline_ = now + limits_->keepalive_interval;
    return {};
  }
  if (probing_) return Error::KeepAliveTimeout;

  put(FrameType::Ping, bits(Flag::Syn), 0, next_ping_++);
  probing_ = true;
  deadline_ = now + limits_->keepalive_timeout + time_for_requests();
  return {};
}

/// Of the largest one alone: once that has arrived the peer answers it, or grants more.
std::chrono::nanoseconds Session::time_for_requests() const noexcept {
  std::uint32_t largest = 0;
  for (const auto& [id, stream] : streams_) {
    if (!stream.opened_by_peer) largest = std::max(largest, stream.unanswered);
  }
  const std::chrono::nanoseconds needed = std::chrono::seconds{largest / limits_->slowest_link};
  return std::min(needed, limits_->keepalive_interval);
}

void Session::expect(std::chrono::nanoseconds now) noexcept {
  const auto soon = now + std::min(limits_->answer_patience, limits_->keepalive_interval);
  if (std::exchange(heard_, false)) {
    probing_ = false;
    deadline_ = soon;
  } else if (!probing_) {
    deadline_ = std::min(deadline_, soon);
  }
}

bool Session::is_open(std::uint32_t id) const noexcept {
  return streams_.contains(id);
}

Session::Stream* Session::find(std::uint32_t id) noexcept {
  const auto place = streams_.find(id);
  return place == streams_.end() ? nullptr : &place->second;
}

Session::Stream& Session::at(std::uint32_t id) noexcept {
  const auto found = find(id);
  BOOST_ASSERT(found != nullptr);
  return *found;
}

Session::Stream& Session::insert(std::uint32_t id) {
  return streams_.emplace(id, Stream{.id = id}).first->second;
}

void Session::erase(std::uint32_t id) {
  acknowledge(at(id));
  streams_.erase(id);
}

// Gives the place in the backlog back.
void Session::acknowledge(Stream& stream) noexcept {
  if (!std::exchange(stream.acknowledged, true)) --(stream.opened_by_peer ? unaccepted_ : opening_);
}

void Session::put(FrameType type, std::uint16_t flags, std::uint32_t id, std::uint32_t length) {
  output_.append({.type = type, .flags = flags, .stream_id = id, .length = length});
}

} // namespace switchyard::yamux
