// What a peer can make the plugin hold or wait for.
#include "netrpc.hpp"
#include "yamux_peer.hpp"

#include <tests/proto/yamux/frames.hpp>

#include <chrono>
#include <malloc.h>

namespace switchyard::netrpc::test {
namespace {

using testing::Each;

/// Bytes that the process has allocated; always 0 under a sanitizer.
std::ptrdiff_t allocated() {
  const auto heap = ::mallinfo2();
  return static_cast<std::ptrdiff_t>(heap.uordblks + heap.hblkhd);
}

/// A msgpack string of `size` bytes in all.
std::string filler(std::uint32_t size) {
  std::string object(size, 'x');
  object[0] = '\xdb';
  for (unsigned at = 1; at <= 4; ++at)
    object[at] = static_cast<char>((size - 5) >> (32 - 8 * at));
  return object;
}

class NetrpcLimits : public Netrpc {
protected:
  /// Sends `bytes` over and over until the other side takes no more; returns how many went.
  std::size_t stuff(const Socket& socket, std::string_view bytes) {
    std::size_t total = 0;
    for (int refused = 0; refused < 2;) {
      const auto sent =
          ::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent < 0) {
        ++refused;
        host.settle();
        continue;
      }
      EXPECT_EQ(static_cast<std::size_t>(sent), bytes.size());
      refused = 0;
      total += static_cast<std::size_t>(sent);
    }
    return total;
  }

  /// A stream with a longer answer of KVS.List than its window takes, from a client that gives none
  /// back.
  std::uint32_t fill_window(YamuxPeer& client, Endpoint& endpoint) {
    client.miserly = true;
    const auto stream = client.open(request(1, "KVS.List"));
    reply(endpoint.take(), std::string{"\xdb\x00\x10\x00\x00", 5} + std::string(0x100000, 'x'));
    EXPECT_EQ(client.receive(stream, yamux::kWindow).size(), yamux::kWindow);
    host.settle();
    return stream;
  }
};

/// Each test brings the plugin up with a configuration of its own.
class NetrpcConfigured : public NetrpcLimits {
protected:
  void SetUp() override {}
};

TEST_F(NetrpcLimits, EndsAConnectionThatDoesNotFinishItsRequest) {
  const auto whole = request(1, "Status.Ping", "\x81\xa3key\xc0");
  for (const std::size_t size : {std::size_t{1}, whole.size() - 1}) {
    SCOPED_TRACE(size);
    const auto client = open(kSingle);
    client.send(whole.substr(0, size));
    host.settle();
    advance(9 * kSecond);
    EXPECT_EQ(host.connections, 1);
    advance(kSecond);
    EXPECT_EQ(client.receive_all(), "");
  }
  EXPECT_THAT(host.closed(2), Each(SY_CLOSE_TIMED_OUT));
}

TEST_F(NetrpcLimits, LetsAPeerBeSilentBetweenRequests) {
  const auto client = open(kSingle);
  for (const std::uint64_t seq : {1u, 2u}) {
    client.send(request(seq, "Status.Ping"));
    EXPECT_EQ(client.receive(40), response(seq, "Status.Ping"));
    advance(24 * 3600 * kSecond);
  }
}

TEST_F(NetrpcLimits, CountsNoTimeWhileAnEndpointIsAtWork) {
  Endpoint slow;
  offer("Slow.Get", slow);
  const auto client = open(kSingle);
  client.send(request(1, "Slow.Get") + request(2, "Status.Ping").substr(0, 20));
  const auto held = slow.take();
  advance(3600 * kSecond);
  reply(held, "\xc3");
  const auto answer = response(1, "Slow.Get", "\xc3");
  EXPECT_EQ(client.receive(answer.size()), answer);
  host.settle();
  advance(10 * kSecond);
  EXPECT_THAT(host.closed(1), Each(SY_CLOSE_TIMED_OUT));
}

TEST_F(NetrpcConfigured, CountsNoTimeInWhichItHasHeldTheConnectionBack) {
  bring_up(R"({"max_body_bytes": 2000})");
  Endpoint slow;
  offer("Slow.Get", slow);
  YamuxPeer client{open(kMulti)};
  const auto ping = request(1, "Status.Ping");
  const auto late = client.open(ping.substr(0, 10));
  static_cast<void>(client.open(request(2, "Slow.Get", filler(2000))));
  const auto held = slow.take();
  client.send(late, ping.substr(10, 10));
  host.settle();
  advance(9 * kSecond);
  reply(held, "\xc3");
  host.settle();
  advance(9 * kSecond);
  client.send(late, ping.substr(20));
  EXPECT_EQ(client.receive(late, 40), response(1, "Status.Ping"));
}

TEST_F(NetrpcConfigured, LetsAClientSendAllOfABodyThatIsTooLargeAndReadWhy) {
  bring_up(R"({"max_body_bytes": 2000})");
  YamuxPeer client{open(kMulti)};
  const auto large = request(1, "Status.Ping", filler(10'000));
  const auto refused = client.open(large.substr(0, 100));
  client.send(refused, large.substr(100));
  EXPECT_EQ(client.receive(client.open(request(1, "Status.Ping")), 40), response(1, "Status.Ping"));
  EXPECT_FALSE(client.was_reset(refused));
  EXPECT_NE(client.receive_all(refused), "");
}

TEST_F(NetrpcConfigured, BeginsRequestsThatWereHeldBackInTheirOrder) {
  bring_up(R"({"max_body_bytes": 2000})"); // one of these requests at a time
  Endpoint slow;
  offer("Slow.Get", slow);
  YamuxPeer client{open(kMulti)};
  std::map<char, std::uint32_t> streams;
  for (const char name : std::string_view{"abcd"})
    streams[name] = client.open();
  const std::string asked = "bdac";
  for (const char name : asked) {
    auto body = filler(2000);
    body.back() = name;
    client.send(streams[name], request(1, "Slow.Get", body));
  }
  host.settle();
  std::string begun;
  while (begun.size() < asked.size()) {
    const auto held = slow.take();
    begun += held.body.back();
    reply(held, "\xc3");
  }
  EXPECT_EQ(begun, asked);
  host.settle();
}

TEST_F(NetrpcLimits, ResetsOnlyTheStreamThatDoesNotFinishItsRequest) {
  YamuxPeer client{open(kMulti)};
  const auto slow = client.open(request(1, "Status.Ping").substr(0, 20));
  const auto other = client.open(request(2, "Status.Ping"));
  EXPECT_EQ(client.receive(other, 40), response(2, "Status.Ping"));
  advance(10 * kSecond);
  EXPECT_EQ(client.receive_all(slow), "");
  EXPECT_TRUE(client.was_reset(slow));
  client.send(other, request(3, "Status.Ping"));
  EXPECT_EQ(client.receive(other, 40), response(3, "Status.Ping"));
}

TEST_F(NetrpcLimits, RefusesALengthThatItNeverTakesBeforeTheBytesCome) {
  const auto client = open(kSingle);
  client.send(request(
      1,
      "Status.Ping",
      "\xdb\xff\xff\xff\xff"
      "12345"));
  EXPECT_THAT(client.receive_all(), testing::HasSubstr("codec.decoder: "));
}

TEST_F(NetrpcConfigured, RefusesABodyAboveTheConfiguredSize) {
  bring_up(R"({"max_body_bytes": 2000})");
  Endpoint endpoint;
  offer("KVS.Apply", endpoint);
  const std::string fits = std::string{"\xda\x07\xcd", 3} + std::string(1997, 'x');
  const std::string above = std::string{"\xda\x07\xce", 3} + std::string(1998, 'x');
  const auto client = open(kSingle);
  client.send(request(1, "KVS.Apply", fits));
  reply(endpoint.take(), "\xc3");
  const auto answer = response(1, "KVS.Apply", "\xc3");
  EXPECT_EQ(client.receive(answer.size()), answer);
  client.send(request(2, "KVS.Apply", above));
  EXPECT_THAT(client.receive_all(), testing::HasSubstr("codec.decoder: "));
}

TEST_F(NetrpcConfigured, HoldsNoMoreOfAllUnfinishedRequestsTogether) {
  bring_up(R"({"max_body_bytes": 100000})");
  const auto client = open(kMulti);
  const auto part =
      request(1, "Status.Ping", std::string{"\xdb\x00\x01\x80\x00", 5}) + std::string(90'000, 'x');
  for (const std::uint32_t stream : {1u, 3u, 5u, 7u, 9u}) {
    const auto wire = yamux::test::data(stream, part, static_cast<std::uint16_t>(yamux::Flag::Syn));
    // The last ones may find the connection closed.
    static_cast<void>(::send(client.get(), wire.data(), wire.size(), MSG_NOSIGNAL));
  }
  EXPECT_THAT(host.closed(1), Each(SY_CLOSE_LIMIT));
}

TEST_F(NetrpcConfigured, DropsAndCountsAnAnswerBeyondAllThatItHolds) {
  bring_up(R"({"max_body_bytes": 100000})");
  Endpoint endpoint;
  offer("KVS.List", endpoint);
  YamuxPeer client{open(kMulti)};
  client.miserly = true;
  const auto first = client.open(request(1, "KVS.List"));
  const auto early = endpoint.take();
  const auto second = client.open(request(1, "KVS.List"));
  const auto late = endpoint.take();
  reply(early, filler(17 << 20));
  EXPECT_EQ(client.receive(first, yamux::kWindow).size(), yamux::kWindow);
  reply(late, filler(8192));
  EXPECT_EQ(client.receive_all(second), "");
  host.settle();
  EXPECT_EQ(host.metric("dropped_total"), 1);
}

/// A session that holds all the answers that it may, and reads that were begun before.
class NetrpcFull : public NetrpcConfigured {
protected:
  void fill(std::size_t reads, std::string_view body = "\x80") {
    bring_up(R"({"max_body_bytes": 100000})");
    offer("KVS.List", endpoint, SY_NETRPC_REPEATABLE);
    client.emplace(open(kMulti));
    client->miserly = true;
    hog = client->open(request(1, "KVS.List"));
    const auto early = endpoint.take();
    while (streams.size() < reads) {
      streams.push_back(client->open(request(1, "KVS.List", body)));
      calls.push_back(endpoint.take());
    }
    reply(early, filler(17 << 20));
    ASSERT_EQ(client->receive(hog, yamux::kWindow).size(), yamux::kWindow);
  }

  void make_room() {
    host.settle();
    EXPECT_EQ(endpoint.waiting(), 0u);
    client->reset(hog);
  }

  void expect_answer(std::uint32_t stream, std::uint64_t seq, std::string_view body) {
    const auto answer = response(seq, "KVS.List", body);
    EXPECT_EQ(client->receive(stream, answer.size()), answer);
  }

  Endpoint endpoint;
  std::optional<YamuxPeer> client;
  std::uint32_t hog = 0;
  std::vector<std::uint32_t> streams;
  std::vector<Endpoint::Held> calls;
};

TEST_F(NetrpcFull, RepeatsAReadWithoutWaitingAndBeforeWhatHasComeSince) {
  fill(
      1,
      "\xa1"
      "a");
  client->send(
      streams[0],
      request(
          2,
          "KVS.List",
          "\xa1"
          "b"));
  host.settle();
  reply(calls[0], filler(8192));
  make_room();
  const auto again = endpoint.take();
  EXPECT_EQ(
      again.body,
      "\xa1"
      "a");
  EXPECT_THAT(endpoint.cancelled(1), testing::ElementsAre(again.call));
  reply(again, filler(9000));
  expect_answer(streams[0], 1, filler(9000));

  const auto next = endpoint.take();
  EXPECT_EQ(
      next.body,
      "\xa1"
      "b");
  host.settle();
  EXPECT_EQ(endpoint.cancelled(1).size(), 1u) << "this one may wait";
  reply(next, "\xc3");
  expect_answer(streams[0], 2, "\xc3");
  host.settle();
  EXPECT_EQ(host.metric("requests_total"), 3);
  EXPECT_EQ(host.metric("repeated_total"), 1);
  EXPECT_EQ(host.metric("dropped_total"), 0);
}

TEST_F(NetrpcFull, RepeatsNoMoreAtOnceThanItWillHaveRoomFor) {
  fill(3);
  for (const auto& call : calls)
    reply(call, filler(60'000));
  make_room();
  const std::array again{endpoint.take(), endpoint.take()};
  host.settle();
  EXPECT_EQ(endpoint.waiting(), 0u);
  for (const auto& call : again)
    reply(call, "\xc3");
  reply(endpoint.take(), "\xc3");
  for (const auto stream : streams)
    expect_answer(stream, 1, "\xc3");
}

TEST_F(NetrpcFull, DoesNotTurnARepeatedReadAwayInADrain) {
  fill(1);
  const auto drained = drain();
  ASSERT_TRUE(client->read_until([&] { return client->told_to_go(); }));
  advance(2 * kSecond);
  endpoint.cancelled(1);
  reply(calls[0], filler(8192));
  host.settle();
  advance(kSecond);
  make_room();
  reply(endpoint.take(), "\xc3");
  expect_answer(streams[0], 1, "\xc3");
}

TEST_F(NetrpcFull, RepeatsNothingForACallerThatGivesUpBeforeOrAfterTheAnswer) {
  fill(2);
  client->finish(streams[0]);
  host.settle();
  for (const auto& call : calls)
    reply(call, filler(8192));
  EXPECT_EQ(client->receive_all(streams[0]), "");
  host.settle();
  client->finish(streams[1]);
  EXPECT_EQ(client->receive_all(streams[1]), "");
  host.settle();
  EXPECT_EQ(host.metric("repeated_total"), 1);
  EXPECT_EQ(host.metric("dropped_total"), 2);
}

TEST_F(NetrpcFull, DropsAnAnswerRatherThanHoldMoreRequestsThanItMay) {
  fill(1);
  client->open(request(1, "KVS.List", filler(99'950)));
  host.settle();
  reply(calls[0], filler(8192));
  EXPECT_EQ(client->receive_all(streams[0]), "");
  EXPECT_TRUE(client->was_finished(streams[0]));
}

TEST_F(NetrpcFull, KeepsNoLargeRequestToRepeatIt) {
  fill(1, filler(5000));
  reply(calls[0], filler(8192));
  EXPECT_EQ(client->receive_all(streams[0]), "");
}

TEST_F(NetrpcConfigured, ResetsStreamsAboveTheConfiguredNumber) {
  bring_up(R"({"max_streams": 2})");
  YamuxPeer client{open(kMulti)};
  client.open();
  client.open();
  const auto third = client.open(request(1, "Status.Ping"));
  EXPECT_EQ(client.receive_all(third), "");
  EXPECT_TRUE(client.was_reset(third));
  EXPECT_TRUE(client.told_to_go()) << "to open the next ones in another session";
}

TEST_F(NetrpcLimits, StopsReadingFromAPeerThatTakesNoAnswers) {
  const auto client = open(kSingle);
  EXPECT_LT(stuff(client, request(1, "Status.Ping")), 2u << 20);
  advance(30 * kSecond);
  EXPECT_THAT(host.closed(1), Each(SY_CLOSE_TIMED_OUT));
}

TEST_F(NetrpcLimits, StopsReadingPingsOfAPeerThatTakesNoAnswers) {
  const auto client = open(kMulti);
  EXPECT_LT(
      stuff(client, std::string{"\x00\x02\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01", 12}), 2u << 20);
  advance(30 * kSecond);
  EXPECT_THAT(host.closed(1), Each(SY_CLOSE_TIMED_OUT));
}

TEST_F(NetrpcLimits, GoesOnWithAPeerThatTakesItsAnswersLate) {
  const auto client = open(kSingle);
  const auto sent = stuff(client, request(1, "Status.Ping"));
  const auto answers = sent / request(1, "Status.Ping").size();
  const auto answer = response(1, "Status.Ping");
  std::string expected;
  for (std::size_t i = 0; i < answers; ++i)
    expected += answer;
  EXPECT_TRUE(client.receive(expected.size()) == expected);
  advance(3600 * kSecond);
  EXPECT_EQ(host.connections, 1);
}

TEST_F(NetrpcLimits, StopsReadingWhatIsPipelinedBehindARequestInProgress) {
  Endpoint slow;
  offer("Slow.Get", slow);
  const auto client = open(kSingle);
  client.send(request(1, "Slow.Get"));
  const auto held = slow.take();
  const auto sent = stuff(client, request(2, "Status.Ping"));
  EXPECT_LT(sent, 1u << 20);
  reply(held, "\xc3");
  const auto first = response(1, "Slow.Get", "\xc3");
  EXPECT_EQ(client.receive(first.size()), first);
  const auto answers = sent / request(2, "Status.Ping").size();
  const auto rest = client.receive(answers * response(2, "Status.Ping").size());
  EXPECT_TRUE(rest.ends_with(response(2, "Status.Ping")));
}

TEST_F(NetrpcLimits, ResetsAStreamWhosePeerOpensNoWindow) {
  Endpoint endpoint;
  offer("KVS.List", endpoint);
  YamuxPeer client{open(kMulti)};
  const auto stream = fill_window(client, endpoint);
  advance(29 * kSecond);
  const auto other = client.open(request(2, "Status.Ping"));
  EXPECT_EQ(client.receive(other, 40), response(2, "Status.Ping"));
  advance(kSecond);
  EXPECT_EQ(client.receive_all(stream), "");
  EXPECT_TRUE(client.was_reset(stream));
}

TEST_F(NetrpcLimits, GivesAbandonedAnswersUpBeforeTheyHoldOthersBack) {
  Endpoint endpoint;
  offer("KVS.List", endpoint);
  YamuxPeer client{open(kMulti)};
  client.miserly = true;
  const auto unread = [&](std::uint32_t size, bool closed) {
    const auto stream = client.open(request(1, "KVS.List"));
    reply(endpoint.take(), filler(size));
    EXPECT_EQ(client.receive(stream, yamux::kWindow).size(), yamux::kWindow);
    if (closed) client.finish(stream);
    host.settle();
    return stream;
  };
  const auto ping = [&] {
    const auto stream = client.open(request(2, "Status.Ping"));
    EXPECT_EQ(client.receive(stream, 40), response(2, "Status.Ping"));
  };
  const auto first = unread(1 << 20, true);
  advance(10 * kSecond);
  ping();
  EXPECT_FALSE(client.was_reset(first)) << "it is in nobody's way";

  const auto awaited = unread(9 << 20, false);
  const auto second = unread(9 << 20, true);
  advance(5 * kSecond);
  ping();
  EXPECT_TRUE(client.was_reset(first));
  EXPECT_TRUE(client.was_reset(second));
  EXPECT_FALSE(client.was_reset(awaited));
}

TEST_F(NetrpcLimits, ResetsNoStreamWhoseWindowMayLieUnread) {
  Endpoint endpoint;
  offer("KVS.List", endpoint);
  YamuxPeer client{open(kMulti)};
  fill_window(client, endpoint);
  advance(20 * kSecond);
  const std::string ping{"\x00\x02\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01", 12};
  EXPECT_LT(stuff(client.socket(), ping), 2u << 20);
  advance(10 * kSecond);
  host.settle();
  EXPECT_EQ(host.metric("streams"), 1);
  advance(20 * kSecond);
  EXPECT_THAT(host.closed(1), Each(SY_CLOSE_TIMED_OUT));
}

TEST_F(NetrpcLimits, KeepsNoRequestThatIsServedForAByteBehindIt) {
  constexpr std::uint32_t kSize = 200'000;
  YamuxPeer client{open(kMulti)};
  const auto asked =
      request(1, "Status.Ping", "\x81\xa1k" + filler(kSize)) + request(2, "Status.Ping")[0];
  const auto before = allocated();
  for (int streams = 0; streams < 100; ++streams) {
    const auto stream = client.open(asked.substr(0, 100));
    client.send(stream, asked.substr(100));
    EXPECT_EQ(client.receive(stream, 40), response(1, "Status.Ping"));
  }
  host.settle();
  EXPECT_LT(allocated() - before, 20 * kSize);
}

TEST_F(NetrpcLimits, KeepsNoAnswerThatIsTakenForItsLastBytes) {
  Endpoint endpoint;
  offer("KVS.List", endpoint);
  YamuxPeer client{open(kMulti)};
  client.miserly = true;
  const auto answer = filler(yamux::kWindow); // with its header a little more than the window
  const auto before = allocated();
  for (int streams = 0; streams < 100; ++streams) {
    const auto stream = client.open(request(1, "KVS.List"));
    reply(endpoint.take(), answer);
    EXPECT_EQ(client.receive(stream, yamux::kWindow).size(), yamux::kWindow);
    client.forget(stream);
  }
  host.settle();
  EXPECT_LT(allocated() - before, 20 * yamux::kWindow);
}

TEST_F(NetrpcLimits, KeepsNoBufferForAConnectionThatHasItsAnswer) {
  constexpr std::uint32_t kSize = 100'000;
  Endpoint endpoint;
  offer("KVS.List", endpoint);
  std::vector<Socket> clients;
  const auto before = allocated();
  for (int connections = 0; connections < 50; ++connections) {
    const auto answer = filler(connections % 2 == 0 ? kSize : 10 * kSize); // at once, and not
    const auto& client = clients.emplace_back(open(kSingle));
    client.send(request(1, "KVS.List"));
    reply(endpoint.take(), answer);
    host.settle();
    const auto expected = response(1, "KVS.List", answer);
    EXPECT_TRUE(client.receive(expected.size()) == expected);
  }
  host.settle();
  EXPECT_LT(allocated() - before, 5 * kSize);
}

TEST_F(NetrpcLimits, SlowsDownWhoAnswersWhileAnotherPeerIsFarBehind) {
  Endpoint endpoint;
  offer("KVS.List", endpoint, SY_NETRPC_PACED);
  const auto behind = open(kSingle);
  behind.send(request(1, "KVS.List"));
  reply(endpoint.take(), filler(20 << 20));
  host.settle();
  const auto client = open(kSingle);
  client.send(request(1, "KVS.List"));
  const auto held = endpoint.take();
  const auto answer = filler(1'000'000);
  const auto begin = std::chrono::steady_clock::now();
  reply(held, answer);
  EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds{30});
}

TEST_F(NetrpcLimits, OutlivesTenThousandStreamsOpenedAndReset) {
  YamuxPeer client{open(kMulti)};
  for (int i = 0; i < 10'000; ++i)
    client.reset(client.open());
  const auto stream = client.open(request(1, "Status.Ping"));
  EXPECT_EQ(client.receive(stream, 40), response(1, "Status.Ping"));
  host.settle();
  EXPECT_EQ(host.metric("streams"), 1);
}

/// A reset gives the stream's place to the next one, but its request goes on.
TEST_F(NetrpcConfigured, EndsAClientThatResetsWhatItHasAskedFor) {
  constexpr int kResets = 17; // one more than it could have open
  bring_up(R"({"max_streams": 16})");
  Endpoint slow;
  offer("Slow.Get", slow);
  YamuxPeer client{open(kMulti)};
  for (int i = 0; i < kResets; ++i)
    client.reset(client.open(request(1, "Slow.Get")));
  EXPECT_THAT(host.closed(1), Each(SY_CLOSE_LIMIT));
  host.settle();
  while (slow.waiting() > 0)
    reply(slow.take(), "\xc3");
}

} // namespace
} // namespace switchyard::netrpc::test
