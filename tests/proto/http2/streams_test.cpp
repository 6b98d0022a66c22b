#include <proto/http2/streams.hpp>

#include <gtest/gtest.h>

#include <array>
#include <span>

namespace switchyard::http2 {
namespace {

TEST(Http2Streams, AreOpenUntilBothSidesHaveEnded) {
  for (const auto first : {Side::Client, Side::Server}) {
    const auto second = first == Side::Client ? Side::Server : Side::Client;
    Streams streams;
    streams.open(1);
    EXPECT_TRUE(streams.end(1, first));
    EXPECT_FALSE(streams.sends(1, first));
    EXPECT_TRUE(streams.sends(1, second));
    EXPECT_FALSE(streams.end(1, first));
    EXPECT_EQ(streams.count(), 1u);
    EXPECT_TRUE(streams.end(1, second));
    EXPECT_EQ(streams.count(), 0u);
    EXPECT_FALSE(streams.end(1, second));
  }
}

TEST(Http2Streams, AreGoneAfterAReset) {
  Streams streams;
  streams.open(3);
  streams.reset(1);
  EXPECT_EQ(streams.count(), 1u);
  streams.reset(3);
  streams.reset(3);
  EXPECT_EQ(streams.count(), 0u);
  EXPECT_FALSE(streams.sends(3, Side::Client));
}

TEST(Http2Streams, KnowNothingOfOneThatHasEndedAmongOthers) {
  Streams streams;
  for (std::uint32_t id = 1; id < 20; id += 2)
    streams.open(id);
  static_cast<void>(streams.look_at_windows(0));
  for (std::uint32_t id = 1, left = 9; id < 20; id += 2, --left) {
    streams.reset(id);
    streams.reset(id);
    streams.receive(id, 1, 100);
    EXPECT_FALSE(streams.sends(id, Side::Server));
    EXPECT_EQ(streams.count(), left);
    EXPECT_EQ(streams.unanswered(), 0u);
    EXPECT_EQ(streams.look_at_windows(0), left);
  }
}

TEST(Http2Streams, CountWhatIsUnanswered) {
  Streams streams;
  streams.open(1);
  streams.open(3);
  streams.receive(1, 60, 100);
  streams.receive(1, 60, 100);
  streams.receive(3, 7, 100);
  streams.receive(5, 7, 100); // idle
  streams.take(1, 120);
  EXPECT_EQ(streams.unanswered(), 107u);
  streams.answer(1);
  streams.answer(1);
  EXPECT_EQ(streams.unanswered(), 7u);
  streams.receive(1, 10, 100);
  streams.reset(3);
  EXPECT_EQ(streams.unanswered(), 10u);
  streams.end(1, Side::Client);
  EXPECT_EQ(streams.unanswered(), 10u);
  streams.end(1, Side::Server);
  EXPECT_EQ(streams.unanswered(), 0u);
}

TEST(Http2Streams, TakeNoMessageForAnsweredThatIsNotWhole) {
  constexpr std::array<std::uint8_t, 14> kTwo{0, 0, 0, 0, 1, 'a', 0, 0, 0, 0, 3, 'a', 'b', 'c'};
  const auto payload = std::as_bytes(std::span{kTwo});
  Streams streams;
  streams.open(1);
  streams.receive(1, 14, 100);
  streams.take(1, 14);
  streams.read(1, payload.first(13), 255);
  streams.answer(1, 1);
  EXPECT_EQ(streams.unanswered(), 3u);
  streams.read(1, payload.last(1), 255);
  streams.answer(1);
  EXPECT_EQ(streams.unanswered(), 0u);
}

TEST(Http2Streams, TakeNothingForAnsweredThatTheServerHasNotRead) {
  Streams streams;
  streams.open(1);
  streams.take(1, 5); // as gRPC asks for a prefix
  streams.receive(1, 60, 100);
  streams.take(1, 15);
  streams.take(3, 40); // idle
  streams.answer(1);
  EXPECT_EQ(streams.unanswered(), 40u);
  streams.take(1, 45);
  EXPECT_EQ(streams.unanswered(), 40u);
  streams.answer(1);
  EXPECT_EQ(streams.unanswered(), 0u);
}

TEST(Http2Streams, DoubtWhatWasTakenLast) {
  Streams streams;
  streams.open(1);
  streams.receive(1, 65, 1000);
  streams.take(1, 65); // 5 were read, and 60 came before the write
  EXPECT_EQ(streams.doubtful(0), 65u);
  streams.receive(1, 60, 1000);
  streams.take(1, 5); // the same again: 115 wait, of which 55 are untaken
  streams.answer(1);
  EXPECT_EQ(streams.unanswered() + streams.doubtful(0), 115u);
  streams.take(1, 60); // it asks for a prefix
  EXPECT_EQ(streams.doubtful(0), 0u);
}

TEST(Http2Streams, DoubtNothingWhereAServiceWaitsForMore) {
  Streams streams;
  for (const auto id : {1u, 3u, 5u}) {
    streams.open(id);
    streams.receive(id, 10 * id, 1000);
    streams.take(id, 10 * id);
  }
  EXPECT_EQ(streams.doubtful(0), 90u);
  EXPECT_EQ(streams.doubtful(2), 50u) << "whichever the third is";
  EXPECT_EQ(streams.doubtful(3), 0u);
  streams.reset(5);
  EXPECT_EQ(streams.doubtful(0), 40u);
  EXPECT_EQ(streams.doubtful(3), 0u) << "its call has not heard of the reset";
}

TEST(Http2Streams, CountAllOnceAMessageIsTooLarge) {
  constexpr std::array<std::uint8_t, 13> kMessages{0, 0, 0, 0, 3, 'a', 'b', 'c', 0, 0, 0, 1, 0};
  const auto payload = std::as_bytes(std::span{kMessages});
  for (std::size_t cut = 0; cut <= payload.size(); ++cut) {
    Streams streams;
    streams.open(1);
    streams.read(1, payload.first(cut), 255);
    streams.read(1, payload.subspan(cut), 255);
    streams.receive(1, 60, 50);
    EXPECT_EQ(streams.unanswered(), 60u) << cut;
  }
  Streams streams;
  streams.open(1);
  streams.read(1, payload, 256);
  streams.receive(1, 60, 50);
  EXPECT_EQ(streams.unanswered(), 50u);
}

TEST(Http2Streams, AreToldApart) {
  Streams streams;
  for (const auto id : {1u, 3u, 7u, 0x7fffffffu})
    streams.open(id);
  EXPECT_TRUE(streams.end(3, Side::Client));
  for (const auto id : {1u, 7u, 0x7fffffffu})
    EXPECT_TRUE(streams.sends(id, Side::Client));
  for (const auto id : {5u, 9u, 0x7ffffffdu})
    EXPECT_FALSE(streams.sends(id, Side::Server));
  EXPECT_EQ(streams.count(), 4u);
}

TEST(Http2Streams, EndInAnyOrder) {
  constexpr auto kStreams = 1000u;
  Streams streams;
  for (auto i = 0u; i < kStreams; ++i)
    streams.open(2 * i + 1);
  // 7 and kStreams have no common divisor, so every stream has its turn.
  for (auto i = 0u; i < kStreams; ++i) {
    const auto id = 2 * (7 * i % kStreams) + 1;
    EXPECT_TRUE(streams.end(id, Side::Server));
    EXPECT_TRUE(streams.end(id, Side::Client));
    EXPECT_EQ(streams.count(), kStreams - 1 - i);
  }
}

} // namespace
} // namespace switchyard::http2
