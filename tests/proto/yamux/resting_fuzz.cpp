// Property: a session that goes on with what is accepted rests in the same bytes.
#include <proto/yamux/session.hpp>

#include <algorithm>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace switchyard::yamux;
  const auto bytes = std::as_bytes(std::span{data, size});
  const auto streams = decode_resting(bytes);
  if (!streams) return 0;

  const Limits limits;
  Session session{Role::Server, limits, {}};
  session.go_on_with(*streams);
  const auto unread = [&](std::uint32_t id) {
    return std::span{std::ranges::find(*streams, id, &RestingStream::id)->unread};
  };
  if (!std::ranges::equal(encode_resting(session.at_rest(unread).value()), bytes)) std::abort();
  return 0;
}
