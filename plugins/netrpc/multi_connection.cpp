#include <plugins/netrpc/loop.hpp>
#include <plugins/netrpc/multi_connection.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace switchyard::netrpc {
namespace {

// Answers held for peers that open windows slowly; from here on no request is begun.
constexpr std::ptrdiff_t kHeldOutputMax = 16 * 1024 * 1024;

// What is read although the peer takes its answers slowly: requests that cannot be begun, and
// answers to frames of its own.
constexpr std::ptrdiff_t kHeldInputMax = 1024 * 1024;
constexpr std::size_t kFramesMax = 64 * 1024;

// A peer that does not answer our farewell for so long is not about to open a stream either.
constexpr std::chrono::seconds kFarewellLimit{2};

} // namespace

MultiConnection::MultiConnection(
    Loop& loop, sy_connection* connection, std::span<const yamux::RestingStream> open)
    : YamuxConnection{loop, connection, yamux::Role::Server},
      farewell_{&MultiConnection::farewell_over, this} {
  ++loop.count.sessions;
  session().go_on_with(open);
  for (const auto& resting : open) {
    auto& stream = insert(resting.id);
    if (!resting.finished) begin_conversation(stream);
  }
  for (const auto& resting : open) {
    if (!resting.unread.empty()) on_data(resting.id, resting.unread);
  }
}

MultiConnection::~MultiConnection() {
  for (auto& [id, stream] : streams_)
    end_conversation(stream);
  --loop().count.sessions;
}

void MultiConnection::receive_end() {
  if (conversations_ > 0) return finish(SY_CLOSE_PEER_GONE);
  finish(leaving_ == Leaving::No ? SY_CLOSE_FINISHED : SY_CLOSE_DRAINED);
}

// A stream that the peer has opened before it hears of the end is served, and so is a request in
// one that it had kept.
void MultiConnection::begin_drain() {
  session().say_farewell();
  loop().deadlines.arm_after(farewell_, kFarewellLimit);
}

// Consul's agents keep streams for minutes, whatever a GoAway has said, and a call fails that finds
// one ended.
std::optional<std::vector<std::byte>> MultiConnection::at_rest() {
  const auto works = [](const auto& stream) {
    const auto& conversation = stream.second.conversation;
    return conversation && conversation->held_up();
  };
  if (std::ranges::any_of(streams_, works)) return std::nullopt;
  const auto resting = session().at_rest([this](std::uint32_t id) {
    const auto* conversation = this->conversation(id);
    return conversation != nullptr ? conversation->unserved() : std::span<const std::byte>{};
  });
  if (!resting) return std::nullopt;
  return yamux::encode_resting(*resting);
}

void MultiConnection::drain_without_heir() {
  if (leaving_ == Leaving::Prolonged) end_farewell();
  if (leaving_ == Leaving::Known) go_on_with_all();
}

// hashicorp/yamux answers a ping before what another thread of its client was about to send: a
// stream, or the request in it, may still come.
void MultiConnection::on_farewell_heard() {
  if (leaving_ != Leaving::No || ending()) return;
  drain_streams();
  loop().deadlines.arm_after(farewell_, Conversation::kLate);
}

void MultiConnection::farewell_over(void* self) {
  auto& connection = *static_cast<MultiConnection*>(self);
  if (!connection.ending()) connection.end_farewell();
  connection.end_turn();
}

void MultiConnection::drain_streams() {
  leaving_ = Leaving::Known;
  for_each_conversation(
      [](Conversation& conversation) { conversation.drain(Conversation::Reuse::Possible); });
}

void MultiConnection::end_farewell() {
  if (leaving_ == Leaving::No) drain_streams();
  if (has_heir() && leaving_ == Leaving::Known) {
    leaving_ = Leaving::Prolonged;
    go_on_with_all();
    return loop().deadlines.arm_after(farewell_, loop().config.request_timeout);
  }
  give_heir_up();
  leaving_ = Leaving::Left;
  for_each_conversation([](Conversation& conversation) { conversation.end_when_idle(); });
  finish_if_drained();
}

void MultiConnection::make_progress() {
  YamuxConnection::make_progress();
  go_on_with_held_back();
}

void MultiConnection::go_on_with_held_back() {
  while (!held_back_.empty() && has_room()) {
    const auto id = held_back_.front().id;
    held_back_.pop_front();
    if (auto* conversation = this->conversation(id)) conversation->go_on();
    close_if_over(id);
  }
}

/// Also with those whose requests were kept for an heir.
void MultiConnection::go_on_with_all() {
  for_each_conversation([](Conversation& conversation) { conversation.go_on(); });
}

/// It may be over afterwards.
void MultiConnection::for_each_conversation(void (*act)(Conversation&)) {
  std::vector<std::uint32_t> ids;
  for (const auto& [id, stream] : streams_)
    ids.push_back(id);
  for (const auto id : ids) {
    if (auto* conversation = this->conversation(id)) act(*conversation);
    close_if_over(id);
  }
}

void MultiConnection::on_open(std::uint32_t id) {
  begin_conversation(insert(id));
  session().accept(id);
}

void MultiConnection::on_data(std::uint32_t id, std::span<const std::byte> bytes) {
  auto* const stream = find(id);
  if (stream == nullptr) return;
  if (stream->conversation) {
    stream->conversation->receive(bytes);
    pace_.heard(stream->mark, stream->conversation->busy());
    return close_if_over(id);
  }
  // The rest of a request that was refused: hashicorp/yamux lets nobody read who still writes.
  session().consumed(id, bytes.size());
}

void MultiConnection::on_finish(std::uint32_t id) {
  auto* conversation = this->conversation(id);
  if (conversation == nullptr) return forget(id);
  conversation->receive_end();
  close_if_over(id);
}

void MultiConnection::on_reset(std::uint32_t id) {
  forget(id);
  // Calls go on whose streams the peer has reset: as many as it could have open, and no more.
  const auto& limits = loop().config;
  if (orphans_->calls > limits.max_streams || orphans_->bytes > limits.max_body_bytes)
    end(SY_CLOSE_LIMIT);
  go_on_with_held_back(); // endpoints have less of what is awaited
  finish_if_drained();
}

void MultiConnection::on_writable(std::uint32_t id) {
  auto* conversation = this->conversation(id);
  if (conversation == nullptr) return;
  conversation->write_on();
  close_if_over(id);
}

bool MultiConnection::has_room() const {
  return !ending() && queued() < kQueuedBytesMax && held_output_ < kHeldOutputMax &&
         working_ < std::ptrdiff_t{loop().config.max_body_bytes};
}

bool MultiConnection::may_begin(std::uint32_t id) {
  // An heir answers it, unless other calls keep the session from rest for too long.
  if (has_heir() && leaving_ == Leaving::Known && conversation(id)->turns_away()) return false;
  if (has_room()) return true;
  if (auto& stream = streams_.at(id); !stream.is_linked()) held_back_.push_back(stream);
  return false;
}

// hashicorp/yamux gives a session up whose pings are not answered within 10 s: they are read even
// if the peer takes so long over what many watches have got at once.
bool MultiConnection::takes_input() const {
  if (YamuxConnection::takes_input()) return true;
  return held_input_ < kHeldInputMax &&
         output().size() < loop().yamux_limits.output_bytes_max + kFramesMax;
}

std::chrono::nanoseconds MultiConnection::pause_after_read() {
  return pace_.after_read(loop().deadlines.now(), conversations_);
}

void MultiConnection::hold(std::ptrdiff_t input, std::ptrdiff_t output) {
  held_input_ += input;
  held_output_ += output;
  // Streams have windows, the session has none: this bounds all of them together.
  if (input > 0 && held_input_ > std::ptrdiff_t{loop().config.max_body_bytes} + yamux::kWindow) {
    end(SY_CLOSE_LIMIT);
  }
}

bool MultiConnection::holds_answers() const noexcept {
  return held_output_ <= kHeldOutputMax + std::ptrdiff_t{loop().config.max_body_bytes};
}

bool MultiConnection::takes_back(std::size_t bytes) const noexcept {
  return static_cast<std::size_t>(held_input_) + bytes <= loop().config.max_body_bytes;
}

bool MultiConnection::is_crowded() const noexcept {
  return held_output_ >= kHeldOutputMax / 2;
}

void MultiConnection::settle(Conversation& conversation) {
  close_if_over(conversation.stream());
  end_turn();
}

void MultiConnection::time_out(Conversation& conversation) {
  const auto id = conversation.stream();
  session().reset(id);
  forget(id);
  finish_if_drained();
  end_turn();
}

MultiConnection::Stream& MultiConnection::insert(std::uint32_t id) {
  return streams_.try_emplace(id, id).first->second;
}

MultiConnection::Stream* MultiConnection::find(std::uint32_t id) {
  const auto place = streams_.find(id);
  return place == streams_.end() ? nullptr : &place->second;
}

Conversation* MultiConnection::conversation(std::uint32_t id) {
  auto* const stream = find(id);
  return stream != nullptr && stream->conversation ? &*stream->conversation : nullptr;
}

/// Closes our side of a stream whose conversation is over.
void MultiConnection::close_if_over(std::uint32_t id) {
  auto* const stream = find(id);
  if (stream == nullptr || !stream->conversation || !stream->conversation->over()) return;

  session().finish(id);
  end_conversation(*stream);
  if (!session().is_open(id)) streams_.erase(id);
  finish_if_drained();
}

void MultiConnection::forget(std::uint32_t id) {
  auto* const stream = find(id);
  if (stream == nullptr) return;
  end_conversation(*stream);
  streams_.erase(id);
}

void MultiConnection::begin_conversation(Stream& stream) {
  stream.conversation.emplace(loop(), *this, stream.id, Audience::Authenticated);
  const auto left = leaving_ == Leaving::Left;
  if (leaving_ != Leaving::No)
    stream.conversation->drain(left ? Conversation::Reuse::No : Conversation::Reuse::Possible);
  if (left && !farewell_.armed()) // or one that stays silent would last for all of the drain
    loop().deadlines.arm_after(farewell_, Conversation::kLate);
  ++conversations_;
  ++loop().count.streams;
}

void MultiConnection::end_conversation(Stream& stream) {
  if (!stream.conversation) return;
  stream.conversation.reset();
  --conversations_;
  --loop().count.streams;
}

void MultiConnection::finish_if_drained() {
  if (leaving_ == Leaving::Left && conversations_ == 0) finish(SY_CLOSE_DRAINED);
}

} // namespace switchyard::netrpc
