#include <proto/http2/walker.hpp>

#include <boost/endian/conversion.hpp>

#include <algorithm>

namespace switchyard::http2 {
namespace {

// Lengths of payload; source: RFC 9113 §6.
constexpr std::uint32_t kPrioritySize = 5;
constexpr std::uint32_t kRstStreamSize = 4;
constexpr std::uint32_t kSettingSize = 6; // one of any number
constexpr std::uint32_t kPingSize = 8;
constexpr std::uint32_t kGoAwaySize = 8; // or more
constexpr std::uint32_t kWindowUpdateSize = 4;
static_assert(kHeaderSize + kGoAwaySize - 1 <= kHeldMax);

// Where in a GOAWAY frame its code stands; source: RFC 9113 §6.8.
constexpr std::size_t kGoAwayCodeAt = kHeaderSize + 4;

// Of a WINDOW_UPDATE without its reserved bit; source: RFC 9113 §6.9.
constexpr std::uint32_t kIncrement = 0x7fff'ffff;

// Setting ids; source: RFC 9113 §6.5.2.
constexpr std::uint16_t kMaxConcurrentStreams = 3;
constexpr std::uint16_t kInitialWindowSize = 4;
constexpr std::uint16_t kMaxFrameSize = 5;

// What a frame that opens a stream or answers gives back to Limits::window_updates.
constexpr std::uint32_t kUpdatesPerFrame = 4;
constexpr std::uint32_t kBytesPerUpdate = 1024;

const unsigned char* octets(std::span<const std::byte> bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

bool begins_preface(std::span<const std::byte> bytes) {
  const auto preface = std::as_bytes(std::span{kPreface});
  const auto known = std::min(bytes.size(), preface.size());
  return std::ranges::equal(bytes.first(known), preface.first(known));
}

} // namespace

template <Side kSide>
Passage Walker::walk(std::span<const std::byte> bytes, Time now) {
  auto& direction = kSide == Side::Client ? client_ : server_;
  Passage passage;
  auto rest = bytes;
  while (true) {
    if (direction.settings_left > 0) {
      rest = rest.subspan(read_settings(kSide, rest));
      if (direction.settings_left > 0) break;
    }
    const auto skipped = std::min<std::size_t>(direction.payload_left, rest.size());
    if (kSide == Side::Client && data_stream_ != 0)
      streams_.read(data_stream_, rest.first(skipped), limits_->message_bytes_max);
    rest = rest.subspan(skipped);
    direction.payload_left -= static_cast<std::uint32_t>(skipped);
    if (direction.payload_left > 0) break;
    if (kSide == Side::Server && may_insert()) passage.insert_at = bytes.size() - rest.size();
    if (rest.size() < kHeaderSize) break;

    const auto header = decode_header(rest.first<kHeaderSize>());
    const auto is_goaway = header.type == FrameType::GoAway && header.length >= kGoAwaySize;
    if (is_goaway && rest.size() < kHeaderSize + kGoAwaySize) break;
    const auto is_grant =
        header.type == FrameType::WindowUpdate && header.length == kWindowUpdateSize;
    if (is_grant && rest.size() < kHeaderSize + kWindowUpdateSize) break;
    passage.error =
        kSide == Side::Client ? on_client_frame(header, now) : on_server_frame(header, now);
    if (passage.error) break;
    if (is_goaway) {
      direction.gone_away = ErrorCode{boost::endian::load_big_u32(octets(rest) + kGoAwayCodeAt)};
    }
    if (is_grant)
      grant(
          kSide,
          header.stream,
          boost::endian::load_big_u32(octets(rest) + kHeaderSize) & kIncrement);
    direction.payload_left = header.length;
    rest = rest.subspan(kHeaderSize);
  }
  passage.pass = bytes.size() - rest.size();
  return passage;
}

Passage Walker::from_client(std::span<const std::byte> bytes, Time now) {
  if (preface_) return walk<Side::Client>(bytes, now);
  Passage passage;
  if (!begins_preface(bytes)) passage.error = Error::BadPreface;
  if (passage.error || bytes.size() < kPreface.size()) return passage;

  preface_ = true;
  passage = walk<Side::Client>(bytes.subspan(kPreface.size()), now);
  passage.pass += kPreface.size();
  return passage;
}

Passage Walker::from_server(std::span<const std::byte> bytes, Time now) {
  return walk<Side::Server>(bytes, now);
}

bool Walker::may_insert() const noexcept {
  return server_.begun && server_.payload_left == 0 && server_.block_stream == 0;
}

std::optional<Error> Walker::look_at_windows() noexcept {
  auto stalled = streams_.look_at_windows(initial_window_);
  if (window_.look(kInitialWindow)) stalled = streams_.count();
  if (stalled > limits_->stalled_streams_max) return Error::WindowsHeld;
  return {};
}

void Walker::grant(Side side, std::uint32_t stream, std::uint32_t bytes) noexcept {
  if (side == Side::Client) {
    stream == 0 ? window_.change(bytes) : streams_.change_window(stream, bytes);
  } else if (stream != 0) {
    streams_.take(stream, bytes);
  }
}

// Whole settings only: what is left of one is held back.
std::size_t Walker::read_settings(Side side, std::span<const std::byte> bytes) noexcept {
  auto& direction = side == Side::Client ? client_ : server_;
  auto rest = bytes;
  while (direction.settings_left > 0 && rest.size() >= kSettingSize) {
    const auto id = boost::endian::load_big_u16(octets(rest));
    const auto value = boost::endian::load_big_u32(octets(rest) + 2);
    if (side == Side::Client) {
      if (id == kInitialWindowSize) initial_window_ = value;
    } else if (id == kMaxConcurrentStreams) {
      advertised_streams_ = std::max(advertised_streams_, value);
    } else if (id == kMaxFrameSize) {
      frame_bytes_max_ = std::max(frame_bytes_max_, value);
    }
    rest = rest.subspan(kSettingSize);
    direction.settings_left -= kSettingSize;
    direction.payload_left -= kSettingSize;
  }
  return bytes.size() - rest.size();
}

Walker::Verdict Walker::on_client_frame(const Header& header, Time now) {
  const auto type = header.type;
  data_stream_ = type == FrameType::Data ? header.stream : 0;
  if (!client_.begun && (type != FrameType::Settings || header.has(Flag::Ack))) {
    return Error::SettingsExpected;
  }
  client_.begun = true;
  if (header.length > frame_bytes_max_) return Error::FrameTooLong;
  if (client_.block_stream != 0 &&
      (type != FrameType::Continuation || header.stream != client_.block_stream)) {
    return Error::ContinuationExpected;
  }

  switch (type) {
  case FrameType::Data: return on_client_data(header, now);
  case FrameType::Headers: return on_client_headers(header, now);
  case FrameType::Continuation: return on_client_continuation(header, now);
  case FrameType::Settings: return on_client_settings(header, now);

  case FrameType::Priority:
    if (header.stream == 0) return Error::StreamExpected;
    if (header.length != kPrioritySize) return Error::FrameLengthWrong;
    return charge(overhead_, limits_->overhead, Error::PriorityFlood, now);

  case FrameType::RstStream:
    // Against RFC 9113 §6.4, gRPC's C core resets a call whose HEADERS it has not written yet.
    if (const auto error = check_opened(header.stream); error && error != Error::IdleStream)
      return error;
    if (header.length != kRstStreamSize) return Error::FrameLengthWrong;
    streams_.reset(header.stream);
    return charge(resets_, limits_->resets, Error::ResetFlood, now);

  case FrameType::PushPromise: return Error::PushByClient;

  case FrameType::Ping:
    if (header.stream != 0) return Error::ConnectionExpected;
    if (header.length != kPingSize) return Error::FrameLengthWrong;
    if (header.has(Flag::Ack)) return charge(overhead_, limits_->overhead, Error::PingFlood, now);
    return charge(pings_, limits_->pings, Error::PingFlood, now);

  case FrameType::GoAway:
    if (header.stream != 0) return Error::ConnectionExpected;
    if (header.length < kGoAwaySize) return Error::FrameLengthWrong;
    return charge(overhead_, limits_->overhead, Error::GoAwayFlood, now);

  case FrameType::WindowUpdate:
    if (header.stream != 0) {
      if (const auto error = check_opened(header.stream)) return error;
    }
    if (header.length != kWindowUpdateSize) return Error::FrameLengthWrong;
    return charge(window_updates_, limits_->window_updates, Error::WindowUpdateFlood, now);
  }
  return charge(overhead_, limits_->overhead, Error::UnknownFrameFlood, now);
}

// An end that comes too late crosses with the server's; that one has paid for it.
Walker::Verdict Walker::on_client_data(const Header& header, Time now) {
  if (const auto error = check_opened(header.stream)) return error;
  streams_.receive(header.stream, header.length, limits_->unanswered_bytes_max);
  if (header.has(Flag::EndStream)) {
    if (streams_.end(header.stream, Side::Client)) return {};
    return charge(resets_, limits_->resets, Error::ClosedStreamFlood, now);
  }
  if (header.length > 0) return {};
  return charge(overhead_, limits_->overhead, Error::EmptyFrameFlood, now);
}

Walker::Verdict Walker::on_client_headers(const Header& header, Time now) {
  const auto stream = header.stream;
  if (stream == 0) return Error::StreamExpected;
  if (stream % 2 == 0) return Error::ServerStream;

  const auto ends = header.has(Flag::EndStream);
  if (stream > last_stream_) {
    if (streams_.count() >= streams_max()) return Error::TooManyStreams;
    last_stream_ = stream;
    streams_.open(stream);
    window_updates_.give(limits_->window_updates, kUpdatesPerFrame, now);
    if (ends) streams_.end(stream, Side::Client);
  } else if (!ends || !streams_.end(stream, Side::Client)) {
    const auto flood = charge(resets_, limits_->resets, Error::ClosedStreamFlood, now);
    if (flood) return flood;
  }
  block_bytes_ = 0;
  continuations_ = 0;
  return on_block_part(header, now);
}

Walker::Verdict Walker::on_client_continuation(const Header& header, Time now) {
  if (client_.block_stream == 0) return Error::UnexpectedContinuation;
  if (++continuations_ > limits_->continuations_max) return Error::TooManyContinuations;
  return on_block_part(header, now);
}

Walker::Verdict Walker::on_block_part(const Header& header, Time now) {
  client_.block_stream = header.has(Flag::EndHeaders) ? 0 : header.stream;
  block_bytes_ += header.length;
  if (block_bytes_ > limits_->header_block_bytes_max) return Error::HeaderBlockTooLong;
  if (!acknowledged_) {
    unacknowledged_bytes_ += header.length;
    if (unacknowledged_bytes_ > limits_->unacknowledged_bytes_max) {
      return Error::SettingsUnacknowledged;
    }
  }
  if (header.length > 0) return {};
  return charge(overhead_, limits_->overhead, Error::EmptyFrameFlood, now);
}

Walker::Verdict Walker::on_client_settings(const Header& header, Time now) {
  if (header.stream != 0) return Error::ConnectionExpected;
  const auto is_ack = header.has(Flag::Ack);
  if (is_ack ? header.length != 0 : header.length % kSettingSize != 0) {
    return Error::FrameLengthWrong;
  }
  client_.settings_left = header.length;
  acknowledged_ = acknowledged_ || (is_ack && server_.begun);
  return charge(overhead_, limits_->overhead, Error::SettingsFlood, now);
}

Walker::Verdict Walker::on_server_frame(const Header& header, Time now) {
  const auto is_block = header.type == FrameType::Headers ||
                        header.type == FrameType::Continuation ||
                        header.type == FrameType::PushPromise;
  if (is_block) server_.block_stream = header.has(Flag::EndHeaders) ? 0 : header.stream;

  switch (header.type) {
  case FrameType::Data:
    window_.change(-std::int64_t{header.length});
    streams_.change_window(header.stream, -std::int64_t{header.length});
    [[fallthrough]];
  case FrameType::Headers:
    streams_.answer(header.stream, header.stream == data_stream_ ? client_.payload_left : 0);
    pings_.give(limits_->pings, 1, now);
    window_updates_.give(
        limits_->window_updates, kUpdatesPerFrame + header.length / kBytesPerUpdate, now);
    if (header.has(Flag::EndStream) && streams_.end(header.stream, Side::Server)) {
      resets_.give(limits_->resets, 1, now);
    }
    return {};

  case FrameType::RstStream: {
    const auto unanswered = streams_.sends(header.stream, Side::Server);
    streams_.reset(header.stream);
    if (!unanswered) return {};
    return charge(resets_, limits_->resets, Error::ResetFlood, now);
  }

  case FrameType::Settings:
    server_.begun = true;
    if (header.has(Flag::Ack)) return {};
    server_.settings_left = header.length - header.length % kSettingSize;
    overhead_.give(limits_->overhead, 1, now);
    return {};

  case FrameType::Ping:
    if (!header.has(Flag::Ack)) overhead_.give(limits_->overhead, 1, now);
    return {};

  default: return {};
  }
}

Walker::Verdict Walker::check_opened(std::uint32_t stream) const noexcept {
  if (stream % 2 == 1 && stream <= last_stream_) return {};
  if (stream == 0) return Error::StreamExpected;
  return stream % 2 == 0 ? Error::ServerStream : Error::IdleStream;
}

Walker::Verdict
Walker::charge(Bucket& bucket, const Allowance& allowance, Error flood, Time now) noexcept {
  if (bucket.take(allowance, now)) return {};
  return flood;
}

// The client is held to what the server advertised from when it says that it knows.
std::size_t Walker::streams_max() const noexcept {
  if (!acknowledged_ || advertised_streams_ == 0) return limits_->streams_max;
  return std::min<std::size_t>(limits_->streams_max, advertised_streams_);
}

} // namespace switchyard::http2
