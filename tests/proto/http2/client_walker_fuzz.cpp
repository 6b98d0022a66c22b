// Property: however the bytes of either side are split, the walker says the same.
#include "turns.hpp"

#include <proto/http2/client_walker.hpp>

#include <cstdlib>
#include <tuple>

namespace {

using namespace switchyard::http2;

auto play(std::span<const std::byte> conversation, std::size_t piece) {
  ClientWalker walker{9};
  std::optional<ClientWalker::Fault> fault;
  while (!conversation.empty()) {
    auto [side, bytes] = test::next_turn(conversation);
    while (!bytes.empty()) {
      const auto part = bytes.first(std::min(piece, bytes.size()));
      bytes = bytes.subspan(part.size());
      if (side == Side::Client) {
        walker.from_client(part);
      } else {
        fault = walker.from_server(part);
      }
    }
  }
  return std::tuple{fault, walker.answered(), walker.gone_away(), walker.open_streams()};
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 1) return 0;
  const auto input = std::as_bytes(std::span{data, size});
  const auto piece = 1 + std::to_integer<std::size_t>(input[0]) % 64;
  const auto conversation = input.subspan(1);
  if (play(conversation, conversation.size()) != play(conversation, piece)) std::abort();
  return 0;
}
