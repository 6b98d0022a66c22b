#include <proto/http2/frame.hpp>
#include <proto/http2/streams.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <utility>

namespace switchyard::http2 {
namespace {

// Two low bits of an entry: who has ended the stream. Above them the id without its lowest bit.
constexpr std::uint32_t kBothEnded = 3;
constexpr std::uint32_t kClientEnded = 1;
constexpr std::uint32_t kServerEnded = 2;

// Room for streams that an emptied set keeps, so that calls one after another cost no allocation.
constexpr std::size_t kStreamsKept = 16;

constexpr std::uint32_t state_of(std::uint32_t stream) {
  return stream >> 1 << 2;
}

constexpr bool is_closed(std::uint32_t state) {
  return (state & kBothEnded) == kBothEnded;
}

constexpr std::uint32_t ended(Side side) {
  return side == Side::Client ? kClientEnded : kServerEnded;
}

constexpr std::int32_t saturated(std::int64_t bytes) {
  return static_cast<std::int32_t>(std::clamp<std::int64_t>(bytes, INT32_MIN, INT32_MAX));
}

} // namespace

void Streams::open(std::uint32_t stream) {
  BOOST_ASSERT(stream % 2 == 1 && (entries_.empty() || entries_.back().state < state_of(stream)));
  if (entries_.capacity() == 0) entries_.reserve(kStreamsKept);
  entries_.push_back({state_of(stream)});
}

bool Streams::sends(std::uint32_t stream, Side side) const noexcept {
  const auto place = std::ranges::lower_bound(entries_, state_of(stream), {}, &Entry::state);
  return place != entries_.end() && (place->state & ~kBothEnded) == state_of(stream) &&
         (place->state & ended(side)) == 0;
}

bool Streams::end(std::uint32_t stream, Side side) {
  const auto place = find(stream);
  if (place == entries_.end() || (place->state & ended(side)) != 0) return false;
  place->state |= ended(side);
  if (is_closed(place->state)) erase(place);
  return true;
}

void Streams::reset(std::uint32_t stream) {
  if (const auto place = find(stream); place != entries_.end()) erase(place);
}

void Streams::read(
    std::uint32_t stream, std::span<const std::byte> payload, std::uint32_t message_max) noexcept {
  const auto place = find(stream);
  if (place == entries_.end() || place->too_large) return;
  auto& [_, unanswered, left, begun, prefix, too_large, window, untaken, doubtful] = *place;
  while (!payload.empty()) {
    if (prefix < kPrefixSize) {
      left = prefix == 0 ? 0 : left << 8 | std::to_integer<std::uint32_t>(payload[0]);
      payload = payload.subspan(1);
      if (++prefix < kPrefixSize) continue;
      too_large = left > message_max;
      if (too_large) return; // for good, however what follows is split
    }
    const auto part = std::min<std::size_t>(left, payload.size());
    payload = payload.subspan(part);
    left -= static_cast<std::uint32_t>(part);
    begun = left == 0 ? 0 : begun + static_cast<std::uint32_t>(part);
    if (left == 0) prefix = 0;
  }
}

void Streams::receive(std::uint32_t stream, std::uint32_t bytes, std::uint32_t most) noexcept {
  const auto place = find(stream);
  if (place == entries_.end()) return;
  place->untaken = saturated(std::int64_t{place->untaken} + bytes);
  if (place->too_large) most = UINT32_MAX;
  const auto counted = std::min(bytes, most - std::min(most, place->unanswered));
  place->unanswered += counted;
  unanswered_ += counted;
}

// gRPC gives back all but what was waiting at the last read. So what was doubtful before has been
// read by now, or is among what stays untaken.
void Streams::take(std::uint32_t stream, std::uint32_t bytes) noexcept {
  const auto place = find(stream);
  if (place == entries_.end()) return;
  place->untaken = saturated(std::int64_t{place->untaken} - bytes);
  if (place->untaken < 0) return doubt(*place, 0);
  doubt(*place, bytes + std::min(place->doubtful, static_cast<std::uint32_t>(place->untaken)));
}

void Streams::doubt(Entry& entry, std::uint32_t bytes) noexcept {
  doubtful_ -= std::exchange(entry.doubtful, bytes);
  doubtful_most_ = doubtful_ == 0 ? bytes : std::max(doubtful_most_, bytes);
  doubtful_ += bytes;
}

std::size_t Streams::doubtful(std::size_t reading) const noexcept {
  return std::min(doubtful_, (count() - std::min(reading, count())) * doubtful_most_);
}

void Streams::answer(std::uint32_t stream, std::uint32_t to_come) noexcept {
  if (unanswered_ == 0) return;
  const auto place = find(stream);
  if (place == entries_.end() || place->too_large) return;
  const auto untaken = static_cast<std::uint32_t>(std::max(place->untaken, 0));
  const auto left = std::min(place->unanswered, std::max(place->message_begun + to_come, untaken));
  unanswered_ -= std::exchange(place->unanswered, left) - left;
}

void Streams::change_window(std::uint32_t stream, std::int64_t bytes) noexcept {
  if (const auto place = find(stream); place != entries_.end()) place->window.change(bytes);
}

std::size_t Streams::look_at_windows(std::uint32_t initial) noexcept {
  std::size_t stalled = 0;
  for (auto& entry : entries_)
    if (!is_closed(entry.state) && entry.window.look(initial)) ++stalled;
  return stalled;
}

Streams::Entries::iterator Streams::find(std::uint32_t stream) noexcept {
  const auto place = std::ranges::lower_bound(entries_, state_of(stream), {}, &Entry::state);
  const auto known = place != entries_.end() && (place->state & ~kBothEnded) == state_of(stream);
  return known && !is_closed(place->state) ? place : entries_.end();
}

// Many at a time: the oldest ends first, and each would move all the others.
void Streams::erase(Entries::iterator place) {
  unanswered_ -= place->unanswered;
  doubt(*place, 0);
  place->state |= kBothEnded;
  if (++closed_ <= entries_.size() / 2) return;
  std::erase_if(entries_, [](const Entry& entry) { return is_closed(entry.state); });
  closed_ = 0;
  if (entries_.size() < entries_.capacity() / 4 && entries_.capacity() > kStreamsKept) {
    entries_.shrink_to_fit();
  }
}

} // namespace switchyard::http2
