#include <switchyard/bytes.hpp>

#include <plugins/netrpc/conversation.hpp>
#include <plugins/netrpc/loop.hpp>
#include <proto/netrpc/error_text.hpp>
#include <proto/netrpc/response.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace switchyard::netrpc {
namespace {

// At the first half Consul 1.8.7's agents ask again, writes too, for nothing has happened; at the
// second half they do so on another connection.
constexpr std::string_view kElsewhere = "No cluster leader: session shutdown";

// What is dropped for a peer that takes too little; less says that something was done.
constexpr std::size_t kSmallAnswer = 4096;

// A caller in Go that gives up closes its stream, which is a half-close, and opens no window any
// more. One that waits for its answer behind a half-close does, once it has read what lay in the
// socket.
constexpr std::chrono::nanoseconds kAbandoned = std::chrono::seconds{5};

/// Gives the memory of what is before `begin` back once that is the greater part. Only the rest is
/// counted against the limits of a connection, and a peer can keep one byte of it for ever.
void shed(std::vector<std::byte>& bytes, std::size_t& begin) {
  if (begin <= bytes.size() / 2) return;
  const auto rest = std::span{bytes}.subspan(std::exchange(begin, 0));
  bytes = std::vector<std::byte>{rest.begin(), rest.end()};
}

} // namespace

Conversation::Incoming::Incoming(Conversation& conversation)
    : overdue{&Conversation::overdue, &conversation} {}

Conversation::Outgoing::Outgoing(Conversation& conversation)
    : overdue{&Conversation::overdue, &conversation} {}

Conversation::~Conversation() {
  if (call_ != nullptr) {
    owner_.work(-work());
    call_->orphan(owner_.orphans());
  }
  release_incoming();
  release_outgoing();
}

void Conversation::receive(std::span<const std::byte> bytes) {
  // A peer that is still sending when it is answered reads the answer afterwards.
  if (closing_) return owner_.consumed(stream_, bytes.size());
  used_ = true;
  if (incoming_) {
    store(bytes);
    return go_on();
  }

  const auto served = serve(bytes);
  owner_.consumed(stream_, closing_ ? bytes.size() : served);
  if (closing_ || served == bytes.size()) return;
  store(bytes.subspan(served));
  wait_for_more();
}

void Conversation::receive_end() {
  peer_ended_ = true;
  if (outgoing_) look_at_outgoing(outgoing_->moved + loop_.config.write_timeout);
  if (busy()) return;
  if (expected_ != 0) { // as in may_repeat()
    ++loop_.count.dropped;
    closing_ = true;
  }
  if (incoming_) {
    go_on();
  } else {
    closing_ = true;
  }
}

void Conversation::go_on() {
  if (busy()) return;
  if (incoming_ && !closing_) drop_served(serve(unserved()));
  if (closing_) {
    if (incoming_) {
      const auto& in = *incoming_;
      owner_.consumed(stream_, in.bytes.size() - in.begin - in.granted);
    }
    return release_incoming();
  }
  if (incoming_) return wait_for_more();
  if ((peer_ended_ || (ends_idle_ && used_)) && !busy()) closing_ = true;
}

void Conversation::drain(Reuse reuse) {
  draining_ = true;
  ends_idle_ = reuse == Reuse::No;
  if (busy()) return call_->cancel();
  if (incoming_) {
    asked_ = false; // the rest of a request is on its way, which is served
    return;
  }
  closing_ = closing_ || (ends_idle_ && used_); // the first one is on its way as well
}

void Conversation::end_when_idle() {
  ends_idle_ = true;
  if (!held_up() && !incoming_) closing_ = true;
}

std::span<const std::byte> Conversation::unserved() const noexcept {
  if (!incoming_) return {};
  return std::span{incoming_->bytes}.subspan(incoming_->begin);
}

bool Conversation::may_begin() const {
  return !busy() && !closing_ && !outgoing_ && owner_.may_begin(stream_);
}

/// Serves the requests that are whole, up to the first that is not answered at once. Returns how
/// many bytes of `bytes` they took.
std::size_t Conversation::serve(std::span<const std::byte> bytes) {
  std::size_t served = 0;
  while (served < bytes.size() && may_begin()) {
    const auto rest = bytes.subspan(served);
    const auto header = decode_request_header(rest);
    if (!header) {
      closing_ = true;
      break;
    }
    if (!*header) break;
    const auto size = body_size(**header, rest.subspan((*header)->size));
    if (!size) break;
    const auto request = rest.first((*header)->size + *size);
    dispatch(**header, request);
    served += request.size();
  }
  return served;
}

/// How long the body is. Nullopt while that is not known, and when it is no body: then the request
/// has been answered.
std::optional<std::size_t>
Conversation::body_size(const RequestHeader& header, std::span<const std::byte> body) {
  const bool known = incoming_ && incoming_->body;
  auto extent =
      known ? *incoming_->body : msgpack::Extent{{.bytes_max = loop_.config.max_body_bytes}};
  const auto size = extent.scan(body);
  if (!size) {
    ++loop_.count.requests;
    reject(header, undecodable(body, static_cast<msgpack::Error>(size.error().value())));
    return std::nullopt;
  }
  if (*size) {
    if (incoming_) {
      incoming_->body.reset();
      loop_.deadlines.disarm(incoming_->overdue);
    }
    return *size;
  }
  if (!incoming_) incoming_ = std::make_unique<Incoming>(*this);
  incoming_->body = extent;
  return std::nullopt;
}

void Conversation::dispatch(const RequestHeader& header, std::span<const std::byte> request) {
  const bool repeated = expected_ != 0;
  if (!repeated) ++loop_.count.requests;
  if (turns_away()) return reject(header, kElsewhere);
  asked_ = true;
  EndpointUse endpoint;
  switch (loop_.endpoints.find(header.method, audience_, endpoint)) {
  case EndpointTable::Missing::Nothing: break;
  case EndpointTable::Missing::Method: return reject(header, cannot_find_method(header.method));
  case EndpointTable::Missing::Service: return reject(header, cannot_find_service(header.method));
  case EndpointTable::Missing::Dot: return reject(header, ill_formed(header.method));
  }
  call_ = new Call{loop_, *this, header.seq, std::move(endpoint)};
  if (call_->run(header.method, to_c(request.subspan(header.size)))) return;
  call_->remember(request);
  owner_.work(work());
  // Others were told when the drain began; a blocking query that is repeated has waited already.
  if (draining_ || repeated) call_->cancel();
}

/// Of the call in progress. With the answer that is expected, so that no more are repeated at once
/// than there will be room for.
std::ptrdiff_t Conversation::work() const noexcept {
  return static_cast<std::ptrdiff_t>(call_->size() + expected_);
}

/// Not for a caller that has likely given up: each round of such answers would hold all others up.
bool Conversation::may_repeat() const noexcept {
  const auto request = call_->request();
  return !request.empty() && !peer_ended_ && owner_.takes_back(request.size());
}

/// Puts the request in progress back before what has come since, in the place of its answer.
void Conversation::repeat(std::size_t answer_size) {
  ++loop_.count.repeated;
  const auto request = std::exchange(call_, nullptr)->request();
  if (!incoming_) incoming_ = std::make_unique<Incoming>(*this);
  auto& in = *incoming_;
  const auto first = in.bytes.begin() + static_cast<std::ptrdiff_t>(in.begin);
  in.bytes.insert(first, request.begin(), request.end());
  in.granted += request.size();
  owner_.hold(static_cast<std::ptrdiff_t>(request.size()), 0);
  expected_ = answer_size;
}

void Conversation::answer(std::uint64_t seq, std::string_view method, const Answer& answer) {
  call_ = nullptr;
  expected_ = 0;
  const auto content = view(answer.content);
  const std::string_view text{reinterpret_cast<const char*>(content.data()), content.size()};
  switch (answer.verdict) {
  case Verdict::Reply:
    send_header(seq, method);
    send(object_or_nil(content));
    break;
  case Verdict::Reject: closing_ = true; [[fallthrough]];
  case Verdict::Fail: fail(seq, method, text); break;
  case Verdict::Drop: closing_ = true; break;
  }
  if (ends_idle_) closing_ = true;
}

void Conversation::take_answer(
    std::uint64_t seq, std::string_view method, Verdict verdict, std::vector<std::byte> content) {
  owner_.work(-work());
  const bool fits = content.size() <= kSmallAnswer || owner_.holds_answers();
  if (!fits && may_repeat()) {
    repeat(content.size());
  } else if (!fits) {
    ++loop_.count.dropped;
    answer(seq, method, {Verdict::Drop, {}});
  } else if (verdict == Verdict::Reply && !content.empty()) {
    call_ = nullptr;
    expected_ = 0;
    send_header(seq, method);
    send_whole(std::move(content));
    if (ends_idle_) closing_ = true;
  } else {
    answer(seq, method, {verdict, to_c(std::span<const std::byte>{content})});
  }
  go_on();
  owner_.settle(*this);
}

void Conversation::reject(const RequestHeader& header, std::string_view text) {
  closing_ = true;
  fail(header.seq, header.method, text);
}

void Conversation::fail(std::uint64_t seq, std::string_view method, std::string_view text) {
  ++loop_.count.errors;
  auto& whole = loop_.header_buffer();
  append_error_response(whole, seq, method, error_text(text));
  send(whole);
}

void Conversation::send_header(std::uint64_t seq, std::string_view method) {
  auto& header = loop_.header_buffer();
  append_response_header(header, seq, method);
  send(header);
}

void Conversation::send(std::span<const std::byte> bytes) {
  if (!outgoing_) bytes = bytes.subspan(owner_.write(stream_, bytes));
  if (bytes.empty()) return;
  if (!outgoing_) begin_outgoing();
  outgoing_->bytes.insert(outgoing_->bytes.end(), bytes.begin(), bytes.end());
  hold_output(static_cast<std::ptrdiff_t>(bytes.size()));
}

/// As send, of what may be long: it is kept as it is.
void Conversation::send_whole(std::vector<std::byte> bytes) {
  if (outgoing_) return send(bytes);
  const auto written = owner_.write(stream_, bytes);
  if (written == bytes.size()) return;
  begin_outgoing();
  outgoing_->bytes = std::move(bytes);
  outgoing_->begin = written;
  hold_output(static_cast<std::ptrdiff_t>(outgoing_->bytes.size() - written));
  shed(outgoing_->bytes, outgoing_->begin);
}

void Conversation::hold_output(std::ptrdiff_t bytes) {
  owner_.hold(0, bytes);
  loop_.backlog.add(bytes);
}

void Conversation::begin_outgoing() {
  outgoing_ = std::make_unique<Outgoing>(*this);
  moved();
}

void Conversation::moved() {
  outgoing_->moved = loop_.deadlines.now();
  look_at_outgoing(outgoing_->moved + loop_.config.write_timeout);
}

void Conversation::look_at_outgoing(std::chrono::nanoseconds due) {
  if (peer_ended_) due = std::min(due, loop_.deadlines.now() + kAbandoned);
  loop_.deadlines.arm(outgoing_->overdue, due);
}

void Conversation::write_on() {
  if (!outgoing_) return;
  auto& out = *outgoing_;
  const auto count = owner_.write(stream_, std::span{out.bytes}.subspan(out.begin));
  out.begin += count;
  hold_output(-static_cast<std::ptrdiff_t>(count));
  if (out.begin < out.bytes.size()) {
    if (count > 0) moved();
    return shed(out.bytes, out.begin);
  }
  release_outgoing();
  go_on();
}

void Conversation::store(std::span<const std::byte> bytes) {
  if (!incoming_) incoming_ = std::make_unique<Incoming>(*this);
  incoming_->bytes.insert(incoming_->bytes.end(), bytes.begin(), bytes.end());
  owner_.hold(static_cast<std::ptrdiff_t>(bytes.size()), 0);
}

/// Takes `count` bytes off what is stored, and lets the peer send as many more.
void Conversation::drop_served(std::size_t count) {
  auto& in = *incoming_;
  const auto granted = std::min(count, in.granted);
  in.granted -= granted;
  in.begin += count;
  owner_.consumed(stream_, count - granted);
  owner_.hold(-static_cast<std::ptrdiff_t>(count), 0);
  in.begin == in.bytes.size() ? release_incoming() : shed(in.bytes, in.begin);
}

/// What is stored is a part of a request: lets the peer send the rest, for a time. What is stored
/// for another reason waits without the peer being able to add more than its window.
void Conversation::wait_for_more() {
  if (!may_begin()) return loop_.deadlines.disarm(incoming_->overdue); // it is not the peer's delay
  if (peer_ended_) return close_cut();
  auto& in = *incoming_;
  const auto stored = in.bytes.size() - in.begin;
  owner_.consumed(stream_, stored - in.granted);
  in.granted = stored;
  if (!in.overdue.armed()) loop_.deadlines.arm_after(in.overdue, loop_.config.request_timeout);
}

/// The peer has ended within a request. One cut in its body is answered as Go answers it.
void Conversation::close_cut() {
  closing_ = true;
  const auto header = decode_request_header(unserved());
  if (header && *header) {
    ++loop_.count.requests;
    fail((*header)->seq, (*header)->method, kBodyCut);
  }
  release_incoming();
}

void Conversation::release_incoming() {
  if (!incoming_) return;
  owner_.hold(-static_cast<std::ptrdiff_t>(incoming_->bytes.size() - incoming_->begin), 0);
  incoming_.reset();
}

void Conversation::release_outgoing() {
  if (!outgoing_) return;
  hold_output(-static_cast<std::ptrdiff_t>(outgoing_->bytes.size() - outgoing_->begin));
  outgoing_.reset();
}

/// What is overdue waits, or has waited, for the whole connection, which has a limit of its own,
/// and not for the peer of this stream. Gives it as much time again.
bool Conversation::waits_for_connection() {
  if (outgoing_ && !outgoing_->overdue.armed()) return waits_for_window();
  if (!incoming_) return false;
  const auto now = loop_.deadlines.now();
  const auto since = owner_.may_begin(stream_) ? owner_.last_unheard() : now;
  const auto due = since + loop_.config.request_timeout;
  if (due > now) loop_.deadlines.arm(incoming_->overdue, due);
  return due > now;
}

bool Conversation::waits_for_window() {
  const auto now = loop_.deadlines.now();
  if (owner_.has_window(stream_)) outgoing_->moved = now;
  std::chrono::nanoseconds limit = loop_.config.write_timeout;
  if (peer_ended_ && owner_.is_crowded()) limit = std::min(limit, kAbandoned);
  const auto due = std::max(outgoing_->moved, owner_.last_unheard()) + limit;
  if (due > now) look_at_outgoing(due);
  return due > now;
}

void Conversation::overdue(void* self) {
  auto& conversation = *static_cast<Conversation*>(self);
  if (!conversation.waits_for_connection()) conversation.owner_.time_out(conversation);
}

} // namespace switchyard::netrpc
