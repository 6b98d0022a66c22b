#include "frames.hpp"

#include <proto/http2/client_walker.hpp>

#include <gtest/gtest.h>

namespace switchyard::http2::test {
namespace {

using Fault = ClientWalker::Fault;

/// DATA with these bytes.
Bytes carrying(std::uint32_t stream, std::initializer_list<int> payload, std::uint8_t flags = 0) {
  auto bytes = data(stream, static_cast<std::uint32_t>(payload.size()), flags);
  std::ranges::transform(payload, bytes.begin() + kHeaderSize, [](int octet) {
    return static_cast<std::byte>(octet);
  });
  return bytes;
}

TEST(Http2ClientWalker, JudgesByWhatIsAnnounced) {
  const auto largest = carrying(1, {0, 0, 0, 1, 0});
  const auto larger = carrying(1, {0, 0, 0, 1, 1});

  const struct {
    const char* name;
    Bytes server;
    std::optional<Fault> fault;
  } cases[] = {
      {"the largest", largest, {}},
      {"a byte more", larger, Fault::TooLarge},
      {"the most that can be said", carrying(1, {0, 255, 255, 255, 255}), Fault::TooLarge},
      {"compressed", carrying(1, {1}), Fault::Compressed},
      {"in the last frame", carrying(1, {1}, kEndStream), Fault::Compressed},
      {"behind an empty one", carrying(1, {0, 0, 0, 0, 0}) + larger, Fault::TooLarge},
      {"behind a whole one", largest + data(1, 256) + larger, Fault::TooLarge},
      {"within one", largest + larger, {}},
      {"around another stream",
       carrying(1, {0, 0, 0}) + carrying(3, {0, 0, 0, 0, 0}) + ping() + carrying(1, {1, 1}),
       Fault::TooLarge},
      {"on a stream that is not open yet", carrying(5, {0}), Fault::Unasked},
      {"behind its trailers", headers(1, kEndHeaders | kEndStream) + larger, {}},
      {"behind its reset", rst_stream(1) + larger, {}},
      {"the longest header blocks",
       2 * (headers(1, 0, 16'384) + continuation(1, kEndHeaders, 16'384)),
       {}},
      {"a longer one",
       headers(1, 0, 16'384) + continuation(1, kEndHeaders, 16'385),
       Fault::Metadata},
      {"one in three frames", headers(1, 0) + 2 * continuation(1, 0), Fault::Metadata},
  };

  for (const auto& c : cases) {
    SCOPED_TRACE(c.name);
    ClientWalker whole{256};
    whole.from_client(preface() + settings() + call(1) + call(3));
    auto bytewise = whole;
    EXPECT_EQ(whole.from_server(c.server), c.fault);
    std::optional<Fault> fault;
    for (const auto& byte : c.server)
      fault = bytewise.from_server({&byte, 1});
    EXPECT_EQ(fault, c.fault);
  }
}

TEST(Http2ClientWalker, ForgetsACallThatWasCancelledWithinAMessage) {
  ClientWalker walker{256};
  walker.from_client(preface() + call(1));
  EXPECT_FALSE(walker.from_server(headers(1) + carrying(1, {0, 0, 0, 0, 9})));
  walker.from_client(rst_stream(1));
  EXPECT_EQ(walker.open_streams(), 0U);
  EXPECT_FALSE(walker.from_server(carrying(1, {7, 7})));
}

TEST(Http2ClientWalker, SeesAnAnswerAndTheGoodbye) {
  ClientWalker walker{256};
  walker.from_client(preface() + call(1));
  EXPECT_FALSE(walker.from_server(settings() + headers(3)));
  EXPECT_FALSE(walker.answered());
  EXPECT_FALSE(walker.from_server(answer(1)));
  EXPECT_TRUE(walker.answered());
  EXPECT_FALSE(walker.gone_away());
  EXPECT_FALSE(walker.from_server(encode_goaway(kLastStream, ErrorCode::NoError)));
  EXPECT_TRUE(walker.gone_away());
}

} // namespace
} // namespace switchyard::http2::test
