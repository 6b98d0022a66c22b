#include "echo.hpp"

#include <gtest/gtest.h>

namespace switchyard::yamux::test {
namespace {

struct Echoing {
  const Limits limits{};
  Session session{Role::Server, limits, {}};
  Echo echo{session};

  std::string hear(const Bytes& input) {
    EXPECT_TRUE(session.receive(input, echo));
    return describe(session.take_output());
  }
};

TEST(YamuxResting, AnotherSessionGoesOnWithBothWindows) {
  Echoing before;
  before.hear(window(1, flags({Flag::Syn})) + window(3, flags({Flag::Syn}), 7) + data(1, "abc"));
  before.session.finish(3);
  EXPECT_FALSE(before.session.at_rest()) << "its FIN has not left";
  before.hear({});
  const std::vector<RestingStream> streams{
      {1, kWindow - 3, kWindow - 3, false}, {3, kWindow + 7, kWindow, true}};
  ASSERT_EQ(before.session.at_rest(), streams);

  Echoing after;
  after.session.go_on_with(decode_resting(encode_resting(streams)).value());
  const auto quarter = data(1, std::string(kWindow / 4, 'x'));
  for (int round = 0; round < 4; ++round)
    EXPECT_EQ(after.hear(quarter), before.hear(quarter)) << round;
  EXPECT_FALSE(after.session.at_rest()) << "three bytes wait for a window";
  after.hear(window(3, flags({Flag::Fin})));
  EXPECT_FALSE(after.session.is_open(3));
}

TEST(YamuxResting, WhatIsUnreadIsGrantedOnlyOnceItIsConsumed) {
  const Bytes unread(kWindow / 2, std::byte{'x'});
  const std::vector<RestingStream> streams{{1, kWindow, kWindow / 2, false, unread}};
  Echoing after;
  after.session.go_on_with(decode_resting(encode_resting(streams)).value());
  EXPECT_FALSE(after.session.at_rest());
  EXPECT_EQ(after.session.at_rest([&](std::uint32_t) { return std::span{unread}; }), streams);
  after.session.consumed(1, unread.size() - 1);
  EXPECT_EQ(after.hear({}), "");
  after.session.consumed(1, 1);
  EXPECT_EQ(after.hear({}), describe(window(1, 0, kWindow / 2)));
}

TEST(YamuxResting, IsWrittenAsEveryVersionReadsItWhileNothingIsUnread) {
  const std::vector<RestingStream> streams{{3, 2, 1, true}};
  EXPECT_EQ(encode_resting(streams), bytes({"\0\0\0\3\0\0\0\2\0\0\0\1\0\0\0\1", 16}));
}

TEST(YamuxResting, NotWithinAFrame) {
  Echoing server;
  for (const auto byte : data(1, "abc", flags({Flag::Syn}))) {
    server.hear({byte});
    EXPECT_EQ(server.session.at_rest().has_value(), byte == std::byte{'c'});
  }
}

TEST(YamuxResting, RefusesWhatNoSessionHasHad) {
  const auto of = [](const std::vector<RestingStream>& streams) { return encode_resting(streams); };
  auto cut = of({{1, 0, 0, false, bytes("abc")}});
  cut.pop_back();
  const std::pair<const char*, Bytes> cases[] = {
      {"cut", bytes("fifteen letters")},
      {"stream 0", of({{0, 0, 0, false}})},
      {"twice", of({{1, 0, 0, false}, {1, 0, 0, false}})},
      {"descending", of({{3, 0, 0, false}, {1, 0, 0, false}})},
      {"more than a window", of({{1, 0, kWindow + 1, false}})},
      {"cut in what is unread", cut},
      {"more unread than has come", of({{1, 0, kWindow - 2, false, bytes("abc")}})},
      {"unread of a finished one", of({{1, 0, 0, true, bytes("abc")}})},
  };
  for (const auto& [name, state] : cases)
    EXPECT_FALSE(decode_resting(state)) << name;
  EXPECT_TRUE(decode_resting({}));
}

} // namespace
} // namespace switchyard::yamux::test
