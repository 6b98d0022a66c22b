#include <switchyard/boundary.hpp>
#include <switchyard/bytes.hpp>
#include <switchyard/visitors.hpp>

#include <plugins/grpc/call.hpp>
#include <plugins/grpc/config.hpp>
#include <plugins/grpc/inflate.hpp>
#include <plugins/grpc/inflation_budget.hpp>
#include <plugins/grpc/metadata.hpp>

#include <boost/assert.hpp>
#include <grpc/support/time.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <string>
#include <utility>

namespace switchyard::grpc {
namespace {

/// gRPC's names of what it sends of a status besides code and message.
constexpr std::string_view kStatusDetails = "grpc-status-details-bin";

// A request to a service that is built in holds a name or two. Anybody may send one, and health
// and reflection keep it, or say it again.
constexpr std::size_t kOwnRequestMax = 4096;

constexpr sy_grpc_status kNoStatus{
    .struct_size = sizeof(sy_grpc_status), .code = SY_GRPC_INTERNAL, .message = {}, .details = {}};

grpc_slice slice_of(std::string_view text) {
  return grpc_slice_from_copied_buffer(text.data(), text.size());
}

std::string_view text(sy_bytes from) {
  return {static_cast<const char*>(from.data), from.size};
}

grpc_metadata entry_of(std::string_view key, std::string_view value) {
  grpc_metadata entry{};
  entry.key = slice_of(key);
  entry.value = slice_of(value);
  return entry;
}

void release_all(std::vector<grpc_metadata>& entries) noexcept {
  for (const auto& entry : entries) {
    grpc_slice_unref(entry.key);
    grpc_slice_unref(entry.value);
  }
  entries.clear();
}

/// Adds every entry that may be sent. Another one is a mistake of the service.
void add_legal(
    std::vector<grpc_metadata>& entries,
    const Host& host,
    std::string_view method,
    sy_grpc_metadata metadata) {
  entries.reserve(entries.size() + metadata.count);
  for (std::size_t at = 0; at < metadata.count; ++at) {
    const auto& entry = metadata.entries[at];
    if (is_legal(entry)) {
      entries.push_back(entry_of(switchyard::view(entry.key), text(entry.value)));
    } else {
      host.log(
          SY_LOG_WARN, "metadata that gRPC cannot send was left out method=" + std::string{method});
    }
  }
}

/// Not UNKNOWN, with which services in the manner of Go's refuse any request.
bool is_fault_of_service(const sy_grpc_status& status) noexcept {
  if (status.code == SY_GRPC_INTERNAL)
    return switchyard::view(status.message) != SY_GRPC_NOT_DECODED;
  return status.code == SY_GRPC_UNAVAILABLE || status.code == SY_GRPC_DATA_LOSS;
}

grpc_op operation(grpc_op_type type) noexcept {
  grpc_op made{};
  made.op = type;
  return made;
}

} // namespace

const sy_grpc_call_api Call::kApi = {
    .struct_size = sizeof(sy_grpc_call_api),
    .reserved = 0,
    .describe =
        [](sy_grpc_call* call, sy_grpc_call_info* info) {
          auto& self = from(call);
          const Visitors::Inside inside{self.environment_.threads};
          logged_at_boundary(self.environment_.host, [&] { self.describe(*info); });
        },
    .send_metadata =
        [](sy_grpc_call* call, sy_grpc_metadata metadata) {
          auto& self = from(call);
          const Visitors::Inside inside{self.environment_.threads};
          return at_boundary([&] { return self.send_metadata(metadata); });
        },
    .send =
        [](sy_grpc_call* call, sy_bytes message, sy_grpc_sent sent, void* context) {
          auto& self = from(call);
          const Visitors::Inside inside{self.environment_.threads};
          return at_boundary([&] { return self.send(message, sent, context); });
        },
    .receive =
        [](sy_grpc_call* call, sy_grpc_received received, void* context) {
          auto& self = from(call);
          const Visitors::Inside inside{self.environment_.threads};
          return at_boundary([&] { return self.receive(received, context); });
        },
    .finish =
        [](sy_grpc_call* call,
           const sy_grpc_status* status,
           sy_bytes message,
           sy_grpc_metadata trailers) noexcept {
          auto& self = from(call);
          const Visitors::Inside inside{self.environment_.threads};
          if (status == nullptr) self.tell_breach("finish() was given no status");
          self.finish(status != nullptr ? *status : kNoStatus, message, trailers);
        },
};

template <void (Call::*Has)(bool)>
void Call::completed(void* self, bool ok) {
  auto& call = *static_cast<Call*>(self);
  ++call.entered_;
  (call.*Has)(ok);
  ++call.left_;
  call.let_go();
}

Call::Call(
    const CallEnvironment& environment,
    Outstanding::Token token,
    Incoming incoming,
    bool external,
    MethodUse method)
    : sy_grpc_call{&kApi, nullptr},
      token_{std::move(token)},
      environment_{environment},
      external_{external},
      incoming_{std::move(incoming)},
      method_{std::move(method)},
      sender_{receives_stream() ? environment.peers.find(incoming_.peer()) : nullptr},
      reading_{&completed<&Call::has_read>, this},
      reading_more_{&completed<&Call::has_read_more>, this},
      writing_{&completed<&Call::has_written>, this},
      sending_metadata_{&completed<&Call::nothing>, this},
      ending_{&completed<&Call::nothing>, this},
      closing_{&completed<&Call::has_closed>, this} {}

void Call::start(
    const CallEnvironment& environment,
    Outstanding::Token token,
    Incoming incoming,
    bool external,
    MethodUse method) {
  auto* const call =
      new Call{environment, std::move(token), std::move(incoming), external, std::move(method)};
  environment.metrics.call_began();
  environment.live.add(*call);
  auto close = operation(GRPC_OP_RECV_CLOSE_ON_SERVER);
  close.data.recv_close_on_server.cancelled = &call->cancelled_;
  call->run({&close, 1}, call->closing_);
  call->receives_stream() ? call->begin({}) : call->read(call->reading_);
  ++call->left_;
  call->let_go();
}

/// Begins operations, of which each type is in flight once at most.
void Call::run(std::span<const grpc_op> operations, Completion& completion) {
  auto* const call = incoming_.call();
  const auto error =
      grpc_call_start_batch(call, operations.data(), operations.size(), completion.tag(), nullptr);
  BOOST_VERIFY(error == GRPC_CALL_OK);
}

void Call::read(Completion& completion) {
  auto receive = operation(GRPC_OP_RECV_MESSAGE);
  receive.data.recv_message.recv_message = &request_;
  ++holds_;
  run({&receive, 1}, completion);
}

/// The last deletes the call: an operation has completed and its function has returned.
void Call::let_go() {
  if (--holds_ > 0) return;
  const bool failed = end_.code != GRPC_STATUS_OK || (facts_ & kCancelled) != 0;
  environment_.metrics.call_ended(failed); // before anybody hears of the end
  ++entered_;                              // a service can hang in this as well
  if ((facts_ & kBegun) != 0) method_.ended(this);
  environment_.live.remove(*this);
  delete this;
}

void Call::begin(sy_bytes message) {
  if ((facts_.fetch_or(kBegun | kCalling) & kCancelled) != 0) facts_.fetch_or(kAskWanted);
  method_.call(this, message);
  // Nobody deletes the call before the function that has brought us here lets go of it.
  release(kCalling);
  if ((facts_ & kAskWanted) != 0 && begin_to_ask()) ask();
}

bool Call::begin_to_ask() noexcept {
  auto facts = facts_.load();
  while (true) {
    if ((facts & kBegun) == 0 || (facts & (kFinished | kAsked)) != 0) return false;
    const auto now = (facts & kCalling) == 0;
    const auto next = now ? facts | kAsking | kAsked : facts | kAskWanted;
    if (facts_.compare_exchange_weak(facts, next)) return now;
  }
}

void Call::ask() noexcept {
  if ((facts_ & kFinished) == 0) method_.cancel(this); // or the cancel of another has finished it
  release(kAsking);
}

void Call::cut_if_stuck() noexcept {
  constexpr int kLooksMax = 3;
  if (holds_ == 0) return; // its client has had all of it: only the service is still being told
  const auto facts = facts_.fetch_and(~kTakes);
  const bool sends = (facts & (kAsked | kSending)) == (kAsked | kSending);
  const bool waits = (facts & kBegun) == 0; // for a request that does not come
  const bool stuck = (waits || sends || (facts & kFinished) != 0) && (facts & kTakes) == 0;
  looks_ = stuck ? looks_ + 1 : 0;
  if (looks_ < kLooksMax) return;
  if (looks_ > kLooksMax) return end_connection();
  cut_for("the client takes, or sends, nothing");
}

void Call::cut() noexcept {
  cut_for("the service is leaving");
}

void Call::cut_for(const char* why) noexcept {
  logged_at_boundary(environment_.host, [&] {
    if (holds_ == 0 || (facts_ & kCancelled) != 0) return; // its client has had the end
    environment_.host.log(
        SY_LOG_WARN,
        "call cut method=" + std::string{method()} +
            " remote=" + environment_.peers.find(incoming_.peer())->remote + " why=\"" + why + '"');
  });
  grpc_call_cancel_with_status(incoming_.call(), GRPC_STATUS_UNAVAILABLE, why, nullptr);
}

std::chrono::nanoseconds Call::holds_a_thread(std::chrono::nanoseconds now) noexcept {
  const auto left = left_.load();
  const auto entered = entered_.load();
  if (std::exchange(entered_seen_, entered) != entered || left == entered) seen_at_ = now;
  return now - seen_at_;
}

LiveCall::Delay Call::delay() const noexcept {
  if (left_ != entered_) return Delay::KeepsAThread;
  return (facts_ & (kAsked | kFinished)) == kAsked ? Delay::NotFinishedWhenAsked : Delay::None;
}

/// No cancel ends a send that gRPC has begun to write to a socket that takes nothing.
void Call::end_connection() const noexcept {
  if (const auto descriptor = descriptor_in(incoming_.peer())) ::shutdown(*descriptor, SHUT_RDWR);
}

/// Begins an operation of which only one may run, and holds the end of the call.
sy_status Call::claim(Fact once, std::uint32_t held) noexcept {
  auto facts = facts_.load();
  while (true) {
    if ((facts & kOver) != 0) return SY_CANCELLED;
    if ((facts & once) != 0) return SY_BUSY;
    if (facts_.compare_exchange_weak(facts, (facts | once) + held)) return SY_OK;
  }
}

/// Lets go of the end. The call may be gone afterwards, unless it is held.
void Call::release(std::uint32_t held) {
  const auto facts = facts_.fetch_sub(held) - held;
  if ((facts & kFinished) != 0 && (facts & kHoldsEnd) == 0) end();
}

void Call::describe(sy_grpc_call_info& wanted) {
  std::call_once(described_, [this] { description_ = description(); });
  const auto& peer = *description_.peer;
  sy_grpc_call_info info{};
  info.struct_size = wanted.struct_size;
  info.external = external_ ? 1 : 0;
  info.tls = peer.tls ? 1 : 0;
  info.deadline = description_.deadline;
  info.method = to_c(incoming_.method());
  info.authority = to_c(incoming_.authority());
  info.remote = to_c(peer.remote);
  info.server_name = to_c(peer.server_name);
  info.peer_names = to_c(peer.peer_names);
  info.metadata = {description_.metadata.data(), description_.metadata.size()};
  std::memcpy(&wanted, &info, std::min<std::size_t>(wanted.struct_size, sizeof info));
}

Call::Description Call::description() const {
  Description made{environment_.peers.find(incoming_.peer()), UINT64_MAX, {}};
  const auto deadline = incoming_.deadline();
  constexpr std::int64_t kSecondsMax = INT64_MAX / 1'000'000'000 - 1; // more is no deadline
  const auto left = gpr_time_sub(deadline, gpr_now(deadline.clock_type));
  if (left.tv_sec < kSecondsMax) {
    const auto nanoseconds = left.tv_sec * 1'000'000'000 + left.tv_nsec;
    made.deadline = environment_.loops.now(environment_.host.get()) +
                    static_cast<std::uint64_t>(std::max<std::int64_t>(nanoseconds, 0));
  }
  for (const auto& entry : incoming_.metadata()) {
    const auto key = grpc::view(entry.key);
    if (is_reserved(key)) continue;
    const auto value = grpc::view(entry.value);
    made.metadata.push_back({to_c(key), {value.data(), value.size()}});
  }
  return made;
}

sy_status Call::send_metadata(sy_grpc_metadata metadata) {
  if (const auto status = claim(kSending, 0); status != SY_OK) return status;
  if ((facts_.fetch_or(kSentHeaders) & kSentHeaders) != 0) {
    release(kSending);
    return SY_INVALID;
  }
  std::vector<grpc_metadata> entries;
  add_legal(entries, environment_.host, incoming_.method(), metadata);
  auto headers = operation(GRPC_OP_SEND_INITIAL_METADATA);
  headers.data.send_initial_metadata.count = entries.size();
  headers.data.send_initial_metadata.metadata = entries.data();
  ++holds_;
  run({&headers, 1}, sending_metadata_);
  release_all(entries);
  release(kSending);
  return SY_OK;
}

sy_status Call::send(sy_bytes message, sy_grpc_sent sent, void* context) {
  if (!sends_stream()) return SY_UNSUPPORTED;
  auto copied = message_of(message);
  if (const auto status = claim(kSending, 0); status != SY_OK) return status;
  const auto first = (facts_.fetch_or(kSentHeaders) & kSentHeaders) == 0;
  response_ = std::move(copied);
  sent_ = sent;
  sent_context_ = context;
  std::array operations{operation(GRPC_OP_SEND_INITIAL_METADATA), operation(GRPC_OP_SEND_MESSAGE)};
  operations[1].data.send_message.send_message = response_.get();
  ++holds_;
  run(std::span{operations}.subspan(first ? 0 : 1), writing_);
  return SY_OK;
}

void Call::has_written(bool ok) {
  auto* const sent = sent_;
  auto* const context = sent_context_;
  response_.reset();
  if ((facts_ & kAsked) != 0) facts_.fetch_or(kTakes);
  if (!ok) facts_.fetch_or(kBroken);
  release(kSending);
  if (sent != nullptr) sent(context, ok ? SY_OK : SY_CANCELLED);
}

sy_status Call::receive(sy_grpc_received received, void* context) {
  if (!receives_stream()) return SY_UNSUPPORTED;
  if (received == nullptr) return SY_INVALID;
  if (const auto status = claim(kReceiving, kReceives); status != SY_OK) return status;
  received_ = received;
  received_context_ = context;
  ++sender_->reading;
  read(reading_);
  release(kReceives);
  return SY_OK;
}

void Call::has_read(bool ok) {
  if (sender_) --sender_->reading;
  Message message{std::exchange(request_, nullptr)};
  if (!message) return has_read_all(ok);
  const auto limit = receive_limit();
  if (const auto size = grpc_byte_buffer_length(message.get()); size > limit) {
    return refuse(
        GRPC_STATUS_RESOURCE_EXHAUSTED,
        "a message of " + std::to_string(size) + " bytes is larger than the limit of " +
            std::to_string(limit));
  }
  if (is_compressed(*message) && !inflate_within(message, limit)) return;
  if (!receives_stream()) {
    if (sends_stream()) read(reading_more_);
    return begin(Contents{message}.bytes());
  }
  auto* const received = received_;
  auto* const context = received_context_;
  const auto over = (facts_.fetch_and(~kReceiving) & kOver) != 0;
  if (over) return received(context, SY_CANCELLED, {});
  received(context, SY_OK, Contents{message}.bytes());
}

/// gRPC would hold a second request, and all behind it, for as long as the answers go on.
void Call::has_read_more(bool) {
  if (const Message more{std::exchange(request_, nullptr)}) {
    grpc_call_cancel_with_status(
        incoming_.call(), GRPC_STATUS_UNIMPLEMENTED, "the method takes one request", nullptr);
  }
}

std::size_t Call::receive_limit() const noexcept {
  const auto& config = environment_.config;
  const std::size_t limit = (external_ ? config.external : config.internal).max_receive_bytes;
  return registration() == nullptr ? std::min(limit, kOwnRequestMax) : limit;
}

/// False when it has been refused.
bool Call::inflate_within(Message& message, std::size_t limit) {
  const auto size = grpc_byte_buffer_length(message.get());
  const std::chrono::nanoseconds now{environment_.loops.now(environment_.host.get())};
  const auto most = std::min<std::size_t>(limit, environment_.inflation.most(size, now));
  std::size_t made = 0;
  auto inflated = inflate(*message, most, made);
  environment_.inflation.spend(size, std::min(made, most)); // or refusals could run up any debt
  if (inflated) {
    message = *std::move(inflated);
    return true;
  }
  refuse(
      inflated.error(),
      most < limit && made > most
          ? "too much has been inflated just now: send it later, or without compression"
          : "a compressed message is damaged, or larger than the limit");
  return false;
}

/// The message that has come cannot be taken.
void Call::refuse(grpc_status_code code, const std::string& why) {
  if (!receives_stream()) return fail(code, why.c_str());
  facts_.fetch_or(kBroken);
  grpc_call_cancel_with_status(incoming_.call(), code, why.c_str(), nullptr);
  auto* const received = received_;
  auto* const context = received_context_;
  facts_.fetch_and(~kReceiving);
  received(context, SY_CANCELLED, {});
}

/// Whether a read has brought nothing because the call is over, and not because the client has sent
/// its last message. has_closed() says so too, but perhaps later, or on another thread.
bool Call::has_broken_off(bool ok) noexcept {
  // Of a stream that was ended and then reset before its call began, gRPC 1.51 drops the messages
  // and keeps the end. The close was asked for before the read, and has its answer by now, unless
  // another thread has been preempted just before writing it (README.md, "Failure").
  if (std::atomic_ref{cancelled_}.load() != 0) return true;
  if (ok && grpc_call_failed_before_recv_message(incoming_.call()) == 0) return false;
  // That is said of a request with trailers, too, whose call would go on.
  grpc_call_cancel_with_status(
      incoming_.call(), GRPC_STATUS_INTERNAL, "the requests have no proper end", nullptr);
  return true;
}

void Call::has_read_all(bool ok) {
  if (has_broken_off(ok)) facts_.fetch_or(kCancelled);
  if (receives_stream()) {
    auto* const received = received_;
    auto* const context = received_context_;
    const auto over = (facts_.fetch_and(~kReceiving) & kOver) != 0;
    received(context, over ? SY_CANCELLED : SY_CLOSED, {});
  } else if ((facts_ & kCancelled) != 0) {
    fail(GRPC_STATUS_CANCELLED, "");
  } else {
    fail(GRPC_STATUS_UNIMPLEMENTED, "the call ends without a request");
  }
}

/// A crash here would be held against this plugin, and not against that of the service.
void Call::tell_breach(std::string_view what) const {
  environment_.host.log(
      SY_LOG_ERROR,
      "a service breaks the ABI: " + std::string{what} + " method=" + std::string{method()});
}

void Call::finish(const sy_grpc_status& status, sy_bytes message, sy_grpc_metadata trailers) {
  // Only while its method runs is the call sure to be there after the first.
  if ((facts_ & kFinished) != 0) return tell_breach("finish() was called twice");
  method_.answered(is_fault_of_service(status) && (facts_ & (kAsked | kCancelled | kBroken)) == 0);
  if (status.code != SY_GRPC_OK) {
    const auto known = status.code <= SY_GRPC_UNAUTHENTICATED;
    end_.code = known ? static_cast<grpc_status_code>(status.code) : GRPC_STATUS_UNKNOWN;
    end_.message = shortened(switchyard::view(status.message));
  } else if (!sends_stream()) {
    response_ = message_of(message);
  }
  add_legal(end_.trailers, environment_.host, incoming_.method(), trailers);
  if (status.code != SY_GRPC_OK && status.details.size != 0) {
    end_.trailers.push_back(entry_of(kStatusDetails, text(status.details)));
  }
  const auto facts = facts_.fetch_or(kFinished);
  BOOST_ASSERT((facts & kFinished) == 0);
  if ((facts & kHoldsEnd) == 0) end();
}

/// Ends a call that the service has not heard of.
void Call::fail(grpc_status_code code, const char* reason) {
  end_.code = code;
  end_.message = reason;
  // Of a call that is cancelled nothing is sent, and a client may cancel as fast as it can.
  if ((facts_.fetch_or(kFinished) & kCancelled) != 0) return let_go();
  end();
}

void Call::end() {
  std::array<grpc_op, 3> operations; // NOLINT: filled below as far as it is used
  std::size_t count = 0;
  if ((facts_ & kSentHeaders) == 0) {
    operations[count++] = operation(GRPC_OP_SEND_INITIAL_METADATA);
  }
  if (response_) {
    auto& send = operations[count++] = operation(GRPC_OP_SEND_MESSAGE);
    send.data.send_message.send_message = response_.get();
  }
  auto details = slice_of(end_.message);
  auto trailers = std::move(end_.trailers); // the call may be gone once the last has begun
  auto& last = operations[count++] = operation(GRPC_OP_SEND_STATUS_FROM_SERVER);
  last.data.send_status_from_server = {
      .trailing_metadata_count = trailers.size(),
      .trailing_metadata = trailers.data(),
      .status = end_.code,
      .status_details = end_.message.empty() ? nullptr : &details};
  run(std::span{operations}.first(count), ending_);
  release_all(trailers);
  grpc_slice_unref(details);
}

void Call::has_closed(bool ok) {
  if (ok && cancelled_ == 0) return;
  facts_.fetch_or(kCancelled);
  if (begin_to_ask()) ask();
}

} // namespace switchyard::grpc
