#include <proto/yamux/limits.hpp>
#include <proto/yamux/resting.hpp>

#include <boost/endian/arithmetic.hpp>

#include <cstring>

namespace switchyard::yamux {
namespace {

struct Record {
  boost::endian::big_uint32_t id, send_window, receive_window, finished;
};

} // namespace

std::vector<std::byte> encode_resting(std::span<const RestingStream> streams) {
  std::vector<std::byte> bytes(streams.size() * sizeof(Record));
  auto* at = bytes.data();
  for (const auto& stream : streams) {
    const Record record{stream.id, stream.send_window, stream.receive_window, stream.finished};
    std::memcpy(at, &record, sizeof record);
    at += sizeof record;
  }
  return bytes;
}

std::optional<std::vector<RestingStream>> decode_resting(std::span<const std::byte> bytes) {
  if (bytes.size() % sizeof(Record) != 0) return std::nullopt;
  std::vector<RestingStream> streams;
  for (; !bytes.empty(); bytes = bytes.subspan(sizeof(Record))) {
    Record record{};
    std::memcpy(&record, bytes.data(), sizeof record);
    const auto last = streams.empty() ? 0 : streams.back().id;
    if (record.id <= last || record.receive_window > kWindow || record.finished > 1)
      return std::nullopt;
    streams.push_back({record.id, record.send_window, record.receive_window, record.finished == 1});
  }
  return streams;
}

} // namespace switchyard::yamux
