#include <plugins/grpc/inflate.hpp>

#include <cstdint>
#include <memory>
#include <span>
#include <vector>
#include <zlib.h>

namespace switchyard::grpc {
namespace {

constexpr std::size_t kPiece = std::size_t{64} << 10;
constexpr int kEitherHeader = MAX_WBITS + 32; // of gzip, or of zlib

/// What has been inflated so far.
class Pieces {
public:
  Pieces() = default;
  Pieces(const Pieces&) = delete;
  Pieces& operator=(const Pieces&) = delete;

  ~Pieces() {
    for (const auto& piece : pieces_)
      grpc_slice_unref(piece);
  }

  /// Room for some more, which the last piece has until it is cut.
  std::span<std::uint8_t> add() {
    auto& piece = pieces_.emplace_back(grpc_slice_malloc(kPiece));
    return {GRPC_SLICE_START_PTR(piece), kPiece};
  }

  void cut_last(std::size_t size) { GRPC_SLICE_SET_LENGTH(pieces_.back(), size); }

  [[nodiscard]] Message message() {
    return Message{grpc_raw_byte_buffer_create(pieces_.data(), pieces_.size())};
  }

private:
  std::vector<grpc_slice> pieces_;
};

} // namespace

boost::system::result<Message, grpc_status_code>
inflate(const grpc_byte_buffer& message, std::size_t most, std::size_t& made) {
  z_stream stream{};
  if (inflateInit2(&stream, kEitherHeader) != Z_OK) return GRPC_STATUS_RESOURCE_EXHAUSTED;
  const std::unique_ptr<z_stream, decltype(&inflateEnd)> ends{&stream, &inflateEnd};
  Pieces pieces;
  const auto& slices = message.data.raw.slice_buffer;
  auto status = Z_OK;
  for (std::size_t next = 0; status == Z_OK;) {
    if (stream.avail_in == 0 && next < slices.count) {
      const auto& slice = slices.slices[next++];
      stream.next_in = const_cast<std::uint8_t*>(GRPC_SLICE_START_PTR(slice)); // is not changed
      stream.avail_in = static_cast<uInt>(GRPC_SLICE_LENGTH(slice));
      continue;
    }
    if (stream.avail_out == 0) {
      if (stream.total_out > most) return GRPC_STATUS_RESOURCE_EXHAUSTED;
      const auto room = pieces.add();
      stream.next_out = room.data();
      stream.avail_out = static_cast<uInt>(room.size());
    }
    status = ::inflate(&stream, Z_NO_FLUSH); // Z_BUF_ERROR: cut short
    made = stream.total_out;
  }
  if (status != Z_STREAM_END || stream.total_in != slices.length) return GRPC_STATUS_INTERNAL;
  if (stream.total_out > most) return GRPC_STATUS_RESOURCE_EXHAUSTED;
  pieces.cut_last(kPiece - stream.avail_out);
  return pieces.message();
}

} // namespace switchyard::grpc
