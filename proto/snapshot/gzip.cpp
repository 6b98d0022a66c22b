#include <proto/snapshot/gzip.hpp>

#include <boost/assert.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <new>
#include <string_view>

namespace switchyard::snapshot {
namespace {

constexpr int kWindow = 15 + 16; // 32 KiB, the largest, and gzip around it
constexpr int kMemoryLevel = 8;  // zlib's default
constexpr std::size_t kStep = 16U << 10;

/// zlib takes its input as something that could be changed.
void set_input(z_stream& stream, std::span<const std::byte> piece) {
  stream.next_in = const_cast<Bytef*>(reinterpret_cast<const Bytef*>(piece.data()));
  stream.avail_in = static_cast<uInt>(piece.size());
}

std::unique_ptr<z_stream> new_stream() {
  return std::make_unique<z_stream>();
}

/// Go's word for what zlib found.
Problem problem_of(const z_stream& stream) {
  const std::string_view message{stream.msg == nullptr ? "" : stream.msg};
  if (message == "incorrect header check" || message == "unknown compression method" ||
      message == "unknown header flags set" || message == "header crc mismatch") {
    return {"gzip: invalid header"};
  }
  if (message == "incorrect data check" || message == "incorrect length check") {
    return {"gzip: invalid checksum"};
  }
  return {"flate: corrupt input"};
}

} // namespace

void Gzip::End::operator()(z_stream* stream) const noexcept {
  deflateEnd(stream);
  delete stream;
}

Gzip::Gzip() {
  auto stream = new_stream();
  if (deflateInit2(
          stream.get(), Z_BEST_SPEED, Z_DEFLATED, kWindow, kMemoryLevel, Z_DEFAULT_STRATEGY) !=
      Z_OK) {
    throw std::bad_alloc{};
  }
  stream_.reset(stream.release());
}

void Gzip::run(std::span<const std::byte> piece, int flush, std::vector<std::byte>& out) {
  set_input(*stream_, piece);
  do {
    const auto before = out.size();
    out.resize(before + kStep);
    stream_->next_out = reinterpret_cast<Bytef*>(out.data() + before);
    stream_->avail_out = kStep;
    BOOST_VERIFY(deflate(stream_.get(), flush) != Z_STREAM_ERROR);
    out.resize(out.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
}

void Gzip::write(std::span<const std::byte> piece, std::vector<std::byte>& out) {
  BOOST_ASSERT(piece.size() <= std::numeric_limits<uInt>::max());
  run(piece, Z_NO_FLUSH, out);
}

void Gzip::finish(std::vector<std::byte>& out) {
  run({}, Z_FINISH, out);
}

void Gunzip::End::operator()(z_stream* stream) const noexcept {
  inflateEnd(stream);
  delete stream;
}

Gunzip::Gunzip() : header_{std::make_unique<gz_header>()} {
  auto stream = new_stream();
  if (inflateInit2(stream.get(), kWindow) != Z_OK) throw std::bad_alloc{};
  stream_.reset(stream.release());
  expect_header();
}

void Gunzip::expect_header() {
  BOOST_VERIFY(inflateGetHeader(stream_.get(), header_.get()) == Z_OK);
}

Result<Gunzip::Step> Gunzip::read(std::span<const std::byte> in, std::span<std::byte> out) {
  if (failed_) return *failed_;
  const auto room = std::min<std::size_t>(out.size(), std::numeric_limits<uInt>::max());
  const auto piece = in.first(std::min<std::size_t>(in.size(), std::numeric_limits<uInt>::max()));
  stream_->next_out = reinterpret_cast<Bytef*>(out.data());
  stream_->avail_out = static_cast<uInt>(room);
  set_input(*stream_, piece);
  if (!piece.empty()) untouched_ = false;
  for (;;) {
    if (complete_) {
      if (stream_->avail_in == 0) break;
      opened_ = true;
      complete_ = false;
      BOOST_VERIFY(inflateReset(stream_.get()) == Z_OK);
      expect_header();
    }
    const auto said = inflate(stream_.get(), Z_NO_FLUSH);
    if (said == Z_STREAM_END) {
      complete_ = true;
      continue;
    }
    if (said == Z_MEM_ERROR) throw std::bad_alloc{};
    if (said == Z_OK && stream_->avail_in > 0 && stream_->avail_out > 0) continue;
    if (said == Z_OK || said == Z_BUF_ERROR) break;
    failed_.emplace(problem_of(*stream_));
    if (stream_->avail_out == room) return *failed_;
    break;
  }
  return Step{piece.size() - stream_->avail_in, room - stream_->avail_out};
}

} // namespace switchyard::snapshot
