#include <proto/yamux/limits.hpp>
#include <proto/yamux/resting.hpp>

#include <boost/endian/arithmetic.hpp>

#include <cstring>

namespace switchyard::yamux {
namespace {

struct Record {
  boost::endian::big_uint32_t id, send_window, receive_window, rest;

  [[nodiscard]] bool finished() const { return rest % 2 == 1; }

  [[nodiscard]] std::uint32_t unread() const { return rest / 2; }

  [[nodiscard]] bool is_possible() const {
    return receive_window <= kWindow && unread() <= (finished() ? 0 : kWindow - receive_window);
  }
};

} // namespace

std::vector<std::byte> encode_resting(std::span<const RestingStream> streams) {
  std::vector<std::byte> bytes;
  for (const auto& [id, send_window, receive_window, finished, unread] : streams) {
    const auto rest = static_cast<std::uint32_t>(2 * unread.size() + (finished ? 1 : 0));
    const Record record{id, send_window, receive_window, rest};
    const auto numbers = std::as_bytes(std::span{&record, 1});
    bytes.insert(bytes.end(), numbers.begin(), numbers.end());
    bytes.insert(bytes.end(), unread.begin(), unread.end());
  }
  return bytes;
}

std::optional<std::vector<RestingStream>> decode_resting(std::span<const std::byte> bytes) {
  std::vector<RestingStream> streams;
  while (bytes.size() >= sizeof(Record)) {
    Record record{};
    std::memcpy(&record, bytes.data(), sizeof record);
    bytes = bytes.subspan(sizeof record);
    const auto last = streams.empty() ? 0 : streams.back().id;
    if (record.id <= last || !record.is_possible() || record.unread() > bytes.size())
      return std::nullopt;
    const auto unread = bytes.first(record.unread());
    bytes = bytes.subspan(unread.size());
    streams.push_back(
        {record.id,
         record.send_window,
         record.receive_window,
         record.finished(),
         {unread.begin(), unread.end()}});
  }
  if (!bytes.empty()) return std::nullopt;
  return streams;
}

} // namespace switchyard::yamux
