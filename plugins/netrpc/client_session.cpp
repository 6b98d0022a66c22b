#include <switchyard/bytes.hpp>

#include <plugins/netrpc/client_pool.hpp>
#include <plugins/netrpc/client_session.hpp>
#include <plugins/netrpc/loop.hpp>
#include <proto/netrpc/request.hpp>
#include <proto/netrpc/response.hpp>

#include <algorithm>
#include <utility>

namespace switchyard::netrpc {
namespace {

// Consul's pool keeps as many idle streams in a client, and an unused connection as long.
constexpr std::size_t kIdleStreamsMax = 32;
constexpr std::chrono::seconds kUnusedMax{120};

// For the other server to close after us. Nothing that it could still read or say is wanted.
constexpr std::chrono::seconds kLastWordMax{1};

// A leader that is called is trusted, and Consul sets no limit to what it answers: all keys, say.
constexpr std::uint32_t kReplyBytesMax = 1U << 30;

} // namespace

ClientSession::ClientSession(Loop& loop, sy_connection* connection, ClientPool& pool)
    : YamuxConnection{loop, connection, yamux::Role::Client},
      pool_{pool},
      unused_{&ClientSession::unused, this} {
  ++loop.count.client_sessions;
}

ClientSession::~ClientSession() {
  pool_.retire(*this);
  --loop().count.client_sessions;
  const auto status = loop().draining() ? SY_CANCELLED : SY_CLOSED;
  for (auto& stream : streams_) {
    if (const auto invocation = std::move(stream.invocation)) invocation->finish(status);
  }
  while (!queued_.empty())
    queued_.front().finish(SY_REFUSED); // it may be made again
}

void ClientSession::start(Waiting& waiting) {
  for (auto& invocation : waiting)
    invocation.session = this;
  queued_.splice(queued_.end(), waiting);
  begin_queued();
  if (loop().draining()) retire();
  end_turn();
}

void ClientSession::run(sy_netrpc_invocation& invocation) {
  invocation.session = this;
  queued_.push_back(invocation);
  begin_queued();
  end_turn();
}

void ClientSession::abandon(sy_netrpc_invocation& invocation) {
  const auto stream = std::ranges::find(
      streams_, &invocation, [](const Stream& each) { return each.invocation.get(); });
  if (stream == streams_.end()) {
    invocation.unlink(); // it is queued
  } else {
    session().reset(stream->id);
    static_cast<void>(forget(*stream));
    if (session().silent()) { // the request may be in the kernel's queue, and arrive much later
      retire();
      if (calls_ == 0 && queued_.empty()) end(SY_CLOSE_TIMED_OUT);
    } else {
      expect_answer(); // what was heard may have left before the request
    }
  }
  rest_if_unused();
  end_turn();
}

/// Gives those that wait a stream each, as far as there are any.
void ClientSession::begin_queued() {
  while (!queued_.empty() && !ending()) {
    auto& invocation = queued_.front();
    // A server like this one ends a session in which more than that is on its way.
    if (calls_ > 0 && unanswered_ + invocation.body.size() > loop().config.max_body_bytes)
      return pass_queued_on();
    if (!idle_.empty()) {
      auto* stream = find(idle_.back());
      idle_.pop_back();
      queued_.pop_front();
      send(*stream, invocation);
      continue;
    }
    const auto opened = session().open();
    if (opened) {
      queued_.pop_front();
      send(streams_.emplace_back(Stream{.id = *opened}), invocation);
      continue;
    }
    // Those on their way will be acknowledged; when too many are open, which may last, another
    // session takes the next.
    if (opened.error() == yamux::Error::BacklogFull) return;
    pass_queued_on();
  }
}

/// To another session.
void ClientSession::pass_queued_on() {
  retire();
  Waiting others;
  others.swap(queued_);
  while (!others.empty()) {
    auto& next = others.front();
    others.pop_front();
    next.session = nullptr;
    pool_.submit(next);
  }
  rest_if_unused();
}

void ClientSession::send(Stream& stream, sy_netrpc_invocation& invocation) {
  loop().deadlines.disarm(unused_);
  ++calls_;
  stream.invocation = &invocation;
  stream.seq = next_seq_++;
  append_request_header(stream.request, stream.seq, invocation.method());
  stream.request.insert(stream.request.end(), invocation.body.begin(), invocation.body.end());
  invocation.body = std::vector<std::byte>{};
  stream.asked = stream.request.size();
  unanswered_ += stream.asked;
  write_on(stream);
  expect_answer();
}

void ClientSession::write_on(Stream& stream) {
  stream.sent += session().write(stream.id, std::span{stream.request}.subspan(stream.sent));
  if (stream.sent < stream.request.size()) return;
  stream.request = std::vector<std::byte>{};
  stream.sent = 0;
}

void ClientSession::on_open(std::uint32_t id) {
  session().reset(id);
}

void ClientSession::on_data(std::uint32_t id, std::span<const std::byte> bytes) {
  session().consumed(id, bytes.size());
  auto* stream = find(id);
  if (stream == nullptr) return; // given up already
  if (!stream->invocation) return discard(*stream);

  if (!stream->answer.empty()) {
    stream->answer.insert(stream->answer.end(), bytes.begin(), bytes.end());
    bytes = stream->answer;
  }
  const auto answer = read_answer(*stream, bytes);
  if (!answer) return discard(*stream);
  if (*answer) return take_answer(*stream, **answer, bytes.size());
  if (stream->answer.empty()) stream->answer.assign(bytes.begin(), bytes.end());
}

/// The answer at the start of `bytes`; nullopt while it is cut short.
boost::system::result<std::optional<ClientSession::Answer>>
ClientSession::read_answer(Stream& stream, std::span<const std::byte> bytes) const {
  const auto header = decode_response_header(bytes);
  if (!header) return header.error();
  if (!*header) return std::nullopt;

  const auto body = bytes.subspan((*header)->size);
  if (!stream.body) stream.body.emplace(msgpack::Limits{.bytes_max = kReplyBytesMax});
  const auto size = stream.body->scan(body);
  if (!size) return size.error();
  if (!*size) return std::nullopt;
  return Answer{(*header)->seq, (*header)->error, body.first(**size), (*header)->size + **size};
}

/// A stream on which all is well is used again; after an error text the server may have closed it.
void ClientSession::take_answer(Stream& stream, const Answer& answer, std::size_t received) {
  if (answer.seq != stream.seq) return discard(stream);

  const auto whole = std::exchange(stream.answer, {}); // `answer` points into it
  sy_netrpc_invocation::Pointer invocation;
  const auto all_sent = stream.request.empty();
  const auto all_well = all_sent && answer.error.empty() && answer.size == received;
  if (all_well && !retired_ && idle_.size() < kIdleStreamsMax) {
    invocation = take_call(stream);
    stream.body.reset();
    idle_.push_back(stream.id);
  } else {
    if (all_sent) {
      session().finish(stream.id);
    } else {
      session().reset(stream.id);
    }
    invocation = forget(stream);
  }
  invocation->finish(SY_OK, to_c(answer.error), to_c(answer.reply));
  rest_if_unused();
}

void ClientSession::on_finish(std::uint32_t id) {
  auto* stream = find(id);
  if (stream == nullptr) return;
  session().finish(id);
  lose(*stream, SY_CLOSED);
}

void ClientSession::on_reset(std::uint32_t id) {
  if (auto* stream = find(id)) lose(*stream, SY_CLOSED);
}

void ClientSession::on_writable(std::uint32_t id) {
  if (auto* stream = find(id)) write_on(*stream);
}

void ClientSession::on_go_away() {
  retire();
}

void ClientSession::receive_end() {
  end(calls_ == 0 ? SY_CLOSE_FINISHED : SY_CLOSE_PEER_GONE);
}

void ClientSession::begin_drain() {
  retire();
  for (const auto& stream : streams_) {
    if (const auto& call = stream.invocation; call && call->blocks()) call->end_early(*call);
  }
  for (auto& call : queued_) {
    if (call.blocks()) call.end_early(call);
  }
}

ClientSession::Stream* ClientSession::find(std::uint32_t id) {
  const auto stream = std::ranges::find(streams_, id, &Stream::id);
  return stream == streams_.end() ? nullptr : &*stream;
}

/// Null when it is idle.
sy_netrpc_invocation::Pointer ClientSession::take_call(Stream& stream) {
  if (stream.invocation) --calls_;
  unanswered_ -= std::exchange(stream.asked, 0);
  return std::exchange(stream.invocation, nullptr);
}

/// Takes a stream off the list; returns the call it had.
sy_netrpc_invocation::Pointer ClientSession::forget(Stream& stream) {
  auto invocation = take_call(stream);
  std::erase(idle_, stream.id);
  std::swap(stream, streams_.back());
  streams_.pop_back();
  return invocation;
}

/// What has come on it is no answer to its call.
void ClientSession::discard(Stream& stream) {
  session().reset(stream.id);
  lose(stream, SY_INVALID);
}

void ClientSession::lose(Stream& stream, sy_status status) {
  if (const auto invocation = forget(stream)) invocation->finish(status);
  rest_if_unused();
}

/// Takes no further calls; ends with the last of those it has.
void ClientSession::retire() {
  if (std::exchange(retired_, true)) return;
  pool_.retire(*this);
  for (const auto id : std::exchange(idle_, {})) {
    session().finish(id);
    static_cast<void>(forget(*find(id)));
  }
  rest_if_unused();
}

void ClientSession::rest_if_unused() {
  if (calls_ > 0 || !queued_.empty()) return;
  if (retired_) finish(SY_CLOSE_FINISHED);
  loop().deadlines.arm_after(unused_, retired_ ? kLastWordMax : kUnusedMax);
}

void ClientSession::unused(void* self) {
  auto& session = *static_cast<ClientSession*>(self);
  if (session.retired_) session.end(SY_CLOSE_TIMED_OUT);
  session.retire();
  session.end_turn();
}

} // namespace switchyard::netrpc
