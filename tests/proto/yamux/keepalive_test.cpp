#include "echo.hpp"

#include <gtest/gtest.h>

namespace switchyard::yamux::test {
namespace {

using namespace std::chrono_literals;

struct Kept {
  Limits limits;
  Session session{Role::Server, limits, 100s};
  Echo echo{session};

  void hear(const Bytes& wire) { ASSERT_TRUE(session.receive(wire, echo)); }

  std::string sent() { return describe(session.take_output()); }
};

TEST(YamuxKeepAlive, PingsAfterSilenceAndCountsItsPings) {
  Kept kept;
  EXPECT_EQ(kept.session.deadline(), 130s);
  EXPECT_TRUE(kept.session.advance(129s));
  EXPECT_EQ(kept.sent(), "");
  EXPECT_TRUE(kept.session.advance(130s));
  EXPECT_EQ(kept.sent(), "ping SYN 0 0\n");
  EXPECT_EQ(kept.session.deadline(), 140s);

  kept.hear(ping(flags({Flag::Ack}), 0));
  EXPECT_TRUE(kept.session.advance(140s));
  EXPECT_EQ(kept.session.deadline(), 170s);
  EXPECT_TRUE(kept.session.advance(170s));
  EXPECT_EQ(kept.sent(), "ping SYN 0 1\n");
}

TEST(YamuxKeepAlive, EndsTheSessionWhenNothingComes) {
  Kept kept;
  ASSERT_TRUE(kept.session.advance(130s));
  EXPECT_TRUE(kept.session.advance(139s));
  EXPECT_EQ(kept.session.advance(140s).error(), Error::KeepAliveTimeout);
}

TEST(YamuxKeepAlive, TakesAnythingForASignOfLife) {
  Kept kept;
  ASSERT_TRUE(kept.session.advance(130s));
  kept.hear(Bytes(1)); // not even a whole header
  EXPECT_TRUE(kept.session.advance(140s));
  EXPECT_EQ(kept.session.deadline(), 170s);
}

TEST(YamuxKeepAlive, LeavesAPeerAloneThatTalks) {
  Kept kept;
  kept.hear(window(1, flags({Flag::Syn})));
  (void)kept.sent();
  EXPECT_TRUE(kept.session.advance(130s));
  EXPECT_EQ(kept.sent(), "");
  EXPECT_EQ(kept.session.deadline(), 160s);
  EXPECT_TRUE(kept.session.advance(160s));
  EXPECT_EQ(kept.sent(), "ping SYN 0 0\n");
}

TEST(YamuxKeepAlive, PingsSoonWhenNothingFollowsARequest) {
  Kept kept;
  kept.hear(Bytes(1)); // before the request, so it says nothing
  kept.session.expect(110s);
  kept.session.expect(111s); // further ones put nothing off
  ASSERT_TRUE(kept.session.advance(112s));
  EXPECT_EQ(kept.sent(), "ping SYN 0 0\n");
  kept.session.expect(113s);
  EXPECT_TRUE(kept.session.advance(121s));
  EXPECT_EQ(kept.session.advance(122s).error(), Error::KeepAliveTimeout);
}

TEST(YamuxKeepAlive, GivesAPingTheTimeThatTheRequestBeforeItTakesOnASlowLink) {
  const auto limit = [](std::size_t asked, bool answered) {
    Kept kept;
    const auto stream = kept.session.open().value();
    EXPECT_EQ(kept.session.write(stream, Bytes(asked)), asked);
    static_cast<void>(kept.session.take_output());
    if (answered) kept.hear(data(stream, "a", flags({Flag::Ack})));
    kept.session.expect(110s);
    EXPECT_TRUE(kept.session.advance(112s));
    return kept.session.deadline() - 112s;
  };
  EXPECT_EQ(limit(8'000, false), 10s);
  EXPECT_EQ(limit(80 * 1024, false), 20s);
  EXPECT_EQ(limit(255 * 1024, false), 40s);
  EXPECT_EQ(limit(80 * 1024, true), 10s);
}

TEST(YamuxKeepAlive, DoesNotWhenSomethingDoes) {
  Kept kept;
  kept.session.expect(110s);
  kept.hear(Bytes(1));
  ASSERT_TRUE(kept.session.advance(112s));
  EXPECT_EQ(kept.sent(), "");
  EXPECT_EQ(kept.session.deadline(), 142s);
}

} // namespace
} // namespace switchyard::yamux::test
