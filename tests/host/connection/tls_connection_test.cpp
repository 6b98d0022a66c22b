#include <host/tls/contexts.hpp>

#include <gtest/gtest.h>
#include <tests/host/connection/loop_fixture.hpp>
#include <tests/host/connection/tls_records.hpp>
#include <tests/host/tls/certificates.hpp>

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace switchyard::host {
namespace {

// RFC 8446, B.1, B.2 and B.3.5.
constexpr char kAlert = 21;
constexpr char kHandshake = 22;
constexpr char kData = 23;
constexpr std::string_view kCloseNotify{"\x01\0", 2};
constexpr std::string_view kInternalError{"\x02\x50"};
constexpr std::string_view kKeyUpdate{"\x18\0\0\x01\0", 5}; // update_not_requested

/// Two connections of one loop that speak TLS with each other.
struct TlsConnectionTest : testing::Test {
  TlsConnectionTest() {
    const TlsConfig config{files.ca(), files.certificate(), files.key(), false, false, {}};
    contexts = *TlsContexts::load(&config, {});
    ClientRecords::listen(contexts->client(false));
    fixture.run([this] {
      server = secure(0, contexts->server(ServerTls::Tagged), TlsSession::Role::Server);
      client = secure(1, contexts->client(false), TlsSession::Role::Client);
      for (int turn = 0; turn < 5; ++turn) {
        (void)client->tls()->handshake();
        (void)server->tls()->handshake();
      }
    });
  }

  Connection* secure(int end, ssl_ctx_st* context, TlsSession::Role role) {
    auto* connection = *Connection::open(fixture.owner(), pair.take(end), {});
    connection->secure(std::make_unique<TlsSession>(context, connection->socket(), role));
    return connection;
  }

  /// On the loop, as the next two.
  void send_raw(std::string_view bytes) const {
    EXPECT_EQ(::send(client->socket(), bytes.data(), bytes.size(), 0), std::ssize(bytes));
  }

  using Read = std::pair<sy_status, std::string>;

  [[nodiscard]] Read read_at_server() const {
    std::string text(1'000, '\0');
    std::size_t transferred = 0;
    const auto status = server->try_read(text.data(), text.size(), transferred);
    return {status, text.substr(0, transferred)};
  }

  /// Whether the loop runs out of work.
  bool comes_to_rest() {
    int turns = 0;
    while (turns < 100 && fixture.loop().context().poll_one() != 0)
      ++turns;
    return turns < 100;
  }

  TestCertificates files;
  std::shared_ptr<const TlsContexts> contexts;
  SocketPair pair;
  LoopFixture fixture;
  Connection* server = nullptr;
  Connection* client = nullptr;
};

/// Reads until `wanted` bytes have come, on the loop.
struct Reader {
  Reader(Connection* connection_, std::size_t wanted_) : connection{connection_}, wanted{wanted_} {}

  Connection* connection;
  std::size_t wanted;
  std::string got;
  std::vector<char> buffer = std::vector<char>(10'000);
  std::promise<sy_status> ended;

  void go() {
    connection->read_some(
        buffer.data(),
        buffer.size(),
        [](void* context, sy_status status, std::size_t transferred) {
          auto& self = *static_cast<Reader*>(context);
          self.got.append(self.buffer.data(), transferred);
          if (status != SY_OK || transferred == 0 || self.got.size() >= self.wanted) {
            self.ended.set_value(status);
          } else {
            self.go();
          }
        },
        this);
  }
};

TEST_F(TlsConnectionTest, CarriesMoreThanTheSocketHolds) {
  std::string text;
  for (int i = 0; text.size() < 2'000'000; ++i)
    text += std::to_string(i) + ",";
  Reader reader{client, text.size()};
  Ended written;
  fixture.run([&] {
    const std::array<sy_bytes, 2> slices{{{text.data(), 7}, {text.data() + 7, text.size() - 7}}};
    EXPECT_EQ(server->write(slices.data(), slices.size(), &Ended::done, &written), SY_OK);
    reader.go();
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  EXPECT_EQ(written.wait().first, SY_OK);
  EXPECT_EQ(reader.got, text);
}

TEST_F(TlsConnectionTest, SaysGoodbyeBehindWhatFillsTheSocket) {
  const std::string text(50'000, 'x');
  Reader reader{client, SIZE_MAX};
  fixture.run([&] {
    const sy_bytes slice{text.data(), text.size()};
    std::size_t written = 0;
    EXPECT_EQ(server->try_write(&slice, 1, written), SY_OK);
    const int least = 0;
    EXPECT_EQ(::setsockopt(server->socket(), SOL_SOCKET, SO_SNDBUF, &least, sizeof least), 0);
    EXPECT_EQ(server->shutdown_write(), SY_OK);
    reader.go();
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  EXPECT_EQ(reader.got.size(), text.size());
}

TEST_F(TlsConnectionTest, ReadsOnAfterAHalfCloseBehindARefusedWrite) {
  const std::string text(50'000, 'x');
  Reader reader{client, SIZE_MAX};
  fixture.run([&] {
    const sy_bytes slice{text.data(), text.size()};
    std::size_t written = 0;
    while (server->try_write(&slice, 1, written) == SY_OK) {
    }
    EXPECT_EQ(server->shutdown_write(), SY_OK);
    const sy_bytes late{"late", 4};
    EXPECT_EQ(client->try_write(&late, 1, written), SY_OK);
    reader.go();
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_CLOSED); // something is missing
  EXPECT_EQ(fixture.run([&] { return read_at_server(); }), Read(SY_OK, "late"));
}

TEST_F(TlsConnectionTest, LosesNothingByASecondHalfClose) {
  Reader reader{server, 4};
  fixture.run([&] {
    const sy_bytes slice{"late", 4};
    std::size_t written = 0;
    EXPECT_EQ(client->try_write(&slice, 1, written), SY_OK);
    EXPECT_EQ(client->shutdown_write(), SY_OK);
    EXPECT_EQ(server->shutdown_write(), SY_OK);
    EXPECT_EQ(server->shutdown_write(), SY_OK);
    reader.go();
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  EXPECT_EQ(reader.got, "late");
}

TEST_F(TlsConnectionTest, LeavesTheNextOwnerOfItsSocketsNumberAloneOnceItIsSevered) {
  SocketPair others;
  fixture.run([&] {
    const int number = server->socket();
    server->sever();
    const int next = others.take(0);
    const int peer = others.take(1);
    ASSERT_EQ(::dup2(next, number), number);
    ASSERT_EQ(::write(peer, "x", 1), 1);

    char byte = 0;
    std::size_t transferred = 0;
    EXPECT_EQ(server->try_read(&byte, 1, transferred), SY_CLOSED);
    const sy_bytes slice{"y", 1};
    EXPECT_EQ(server->try_write(&slice, 1, transferred), SY_CLOSED);
    server->close(CloseReason::Finished);
    EXPECT_EQ(::read(number, &byte, 1), 1);
    EXPECT_EQ(::read(peer, &byte, 1), -1);
    for (const int descriptor : {number, next, peer})
      ::close(descriptor);
  });
}

TEST_F(TlsConnectionTest, EndsAWaitWhenAReadBesideItLeavesPartOfARecord) {
  Ended waited;
  fixture.run([&] {
    ASSERT_EQ(server->wait_readable(&Ended::done, &waited), SY_OK);
    const sy_bytes slice{"ab", 2};
    std::size_t transferred = 0;
    ASSERT_EQ(client->try_write(&slice, 1, transferred), SY_OK);
    char first = 0;
    ASSERT_EQ(server->try_read(&first, 1, transferred), SY_OK);
  });
  EXPECT_EQ(waited.wait().first, SY_OK);
}

TEST_F(TlsConnectionTest, GoesOnWithARefusedWrite) {
  const std::string text(1'000'000, 'x');
  std::size_t total = 0;
  fixture.run([&] {
    auto status = SY_OK;
    while (status == SY_OK && total < text.size()) {
      const sy_bytes slice{text.data() + total, text.size() - total};
      std::size_t sent = 0;
      status = server->try_write(&slice, 1, sent);
      total += sent;
    }
    EXPECT_EQ(status == SY_AGAIN || total < text.size(), true);
    const sy_bytes shorter{text.data() + total, 1};
    std::size_t sent = 0;
    EXPECT_EQ(server->try_write(&shorter, 1, sent), SY_INVALID); // less than was refused
  });
  Reader reader{client, text.size()};
  Ended written;
  fixture.run([&] {
    const sy_bytes rest{text.data() + total, text.size() - total};
    EXPECT_EQ(server->write(&rest, 1, &Ended::done, &written), SY_OK);
    reader.go();
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  EXPECT_EQ(written.wait().first, SY_OK);
  EXPECT_EQ(reader.got, text);
}

TEST_F(TlsConnectionTest, IsReadableAtOnceWhenOpenSslHoldsBytes) {
  std::array<char, 4> buffer{};
  std::size_t transferred = 0;
  Ended waited;
  fixture.run([&] {
    const sy_bytes slice{"abcdefgh", 8};
    EXPECT_EQ(server->try_write(&slice, 1, transferred), SY_OK);
    EXPECT_EQ(client->try_read(buffer.data(), buffer.size(), transferred), SY_OK);
    EXPECT_EQ(client->wait_readable(&Ended::done, &waited), SY_OK);
  });
  EXPECT_EQ(waited.wait().first, SY_OK);
  fixture.run(
      [&] { EXPECT_EQ(client->try_read(buffer.data(), buffer.size(), transferred), SY_OK); });
  EXPECT_EQ(std::string(buffer.data(), buffer.size()), "efgh");
}

TEST_F(TlsConnectionTest, SleepsWhileAPartOfAKeyUpdateIsMissing) {
  ClientRecords records;
  std::array<char, 4> buffer{};
  std::size_t transferred = 0;
  Ended written;
  fixture.run([&] {
    send_raw(records.seal(kKeyUpdate.substr(0, 4), kHandshake));
    EXPECT_EQ(server->try_read(buffer.data(), buffer.size(), transferred), SY_AGAIN);
    const sy_bytes slice{"abcd", 4};
    EXPECT_EQ(server->write(&slice, 1, &Ended::done, &written), SY_OK);
    EXPECT_TRUE(comes_to_rest());
    send_raw(records.seal(kKeyUpdate.substr(4), kHandshake));
  });
  EXPECT_EQ(written.wait().first, SY_OK);
  fixture.run(
      [&] { EXPECT_EQ(client->try_read(buffer.data(), buffer.size(), transferred), SY_OK); });
  EXPECT_EQ(std::string(buffer.data(), transferred), "abcd");
}

TEST_F(TlsConnectionTest, ReadsTogetherWhatHasComeTogether) {
  ClientRecords records;
  fixture.run([&] {
    for (const auto* part : {"head", "er and ", "body"})
      send_raw(records.seal(part, kData));
    send_raw(records.seal(kCloseNotify, kAlert));
    EXPECT_EQ(read_at_server(), Read(SY_OK, "header and body"));
    EXPECT_EQ(read_at_server(), Read(SY_OK, ""));
  });
}

TEST_F(TlsConnectionTest, LeavesTheRestOfManyRecordsForAnotherTurn) {
  ClientRecords records;
  std::string many;
  for (int count = 0; count < 300; ++count)
    many += records.seal("x", kData);
  Ended waited;
  fixture.run([&] {
    send_raw(many);
    EXPECT_EQ(read_at_server(), Read(SY_OK, std::string(256, 'x')));
    EXPECT_EQ(server->wait_readable(&Ended::done, &waited), SY_OK);
  });
  EXPECT_EQ(waited.wait().first, SY_OK);
  fixture.run([&] { EXPECT_EQ(read_at_server(), Read(SY_OK, std::string(44, 'x'))); });
}

TEST_F(TlsConnectionTest, CountsEmptyRecordsAmongThose) {
  ClientRecords records;
  std::string many;
  for (int count = 1; count <= 320; ++count)
    many += records.seal(count % 32 == 0 ? "x" : "", kData);
  fixture.run([&] {
    send_raw(many);
    EXPECT_EQ(read_at_server(), Read(SY_OK, std::string(256 / 32, 'x')));
  });
}

TEST_F(TlsConnectionTest, SleepsWhileAPartOfARecordIsMissing) {
  ClientRecords records;
  const auto first = records.seal("one", kData);
  const auto second = records.seal("two", kData);
  Reader reader{server, 6};
  fixture.run([&] {
    send_raw(first + second.substr(0, 9));
    reader.go();
    EXPECT_TRUE(comes_to_rest());
    send_raw(second.substr(9));
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  EXPECT_EQ(reader.got, "onetwo");
}

TEST_F(TlsConnectionTest, TellsOfAnAlertBehindTheBytesBeforeItAndNeverOfAnOrderlyEnd) {
  ClientRecords records;
  const auto data = records.seal("data", kData);
  fixture.run([&] {
    send_raw(data + records.seal(kInternalError, kAlert));
    EXPECT_EQ(read_at_server(), Read(SY_OK, "data"));
    EXPECT_EQ(read_at_server(), Read(SY_CLOSED, ""));
    EXPECT_EQ(read_at_server(), Read(SY_CLOSED, ""));
    EXPECT_EQ(server->tls()->error(), "tlsv1 alert internal error");
  });
}

TEST_F(TlsConnectionTest, EndsAWaitForAForgedRecordThatWasReadAhead) {
  ClientRecords records;
  const auto data = records.seal("data", kData);
  Ended waited;
  fixture.run([&] {
    send_raw(data + data);
    EXPECT_EQ(read_at_server(), Read(SY_OK, "data"));
    EXPECT_EQ(server->wait_readable(&Ended::done, &waited), SY_OK);
  });
  EXPECT_EQ(waited.wait().first, SY_OK);
  fixture.run([&] { EXPECT_EQ(read_at_server(), Read(SY_CLOSED, "")); });
}

TEST_F(TlsConnectionTest, EndsAReadAtAKeyUpdateAndGoesOnBehindIt) {
  ClientRecords records;
  auto bytes = records.seal(kKeyUpdate, kHandshake);
  records.update_key();
  bytes += records.seal(kKeyUpdate, kHandshake);
  records.update_key();
  Reader reader{server, 4};
  fixture.run([&] {
    send_raw(bytes + records.seal("data", kData));
    EXPECT_EQ(read_at_server(), Read(SY_AGAIN, ""));
    reader.go();
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  EXPECT_EQ(reader.got, "data");
}

TEST_F(TlsConnectionTest, EndsAWaitWhenAWriteBesideItHasTakenTheBytes) {
  ClientRecords records;
  Reader reader{server, 4};
  fixture.run([&] {
    send_raw(records.seal(kKeyUpdate.substr(0, 4), kHandshake));
    EXPECT_EQ(read_at_server(), Read(SY_AGAIN, ""));
    reader.go();
    send_raw(records.seal(kKeyUpdate.substr(4), kHandshake));
    records.update_key();
    send_raw(records.seal("data", kData));
    const sy_bytes slice{"x", 1};
    std::size_t written = 0;
    EXPECT_EQ(server->try_write(&slice, 1, written), SY_OK); // which has to end the update first
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  EXPECT_EQ(reader.got, "data");
}

TEST_F(TlsConnectionTest, TakesAnEndWithoutGoodbyeForABreak) {
  fixture.run([&] {
    ::shutdown(client->socket(), SHUT_WR);
    EXPECT_EQ(read_at_server(), Read(SY_CLOSED, ""));
    EXPECT_EQ(server->tls()->error(), "unexpected eof while reading");
  });
}

TEST_F(TlsConnectionTest, CannotBeHandedOutAsADescriptor) {
  fixture.run([&] {
    sy_descriptor descriptor{};
    descriptor.struct_size = sizeof descriptor;
    EXPECT_EQ(server->detach(descriptor), SY_UNSUPPORTED);
    server->close(CloseReason::Finished);
  });
}

TEST_F(TlsConnectionTest, ReadsZeroBytesAfterTheGoodbye) {
  Reader reader{client, 1};
  fixture.run([&] {
    server->shutdown_write();
    reader.go();
  });
  EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  EXPECT_EQ(reader.got, "");
}

TEST_F(TlsConnectionTest, ReadsZeroBytesAgainAlthoughTheSocketStaysOpen) {
  fixture.run([&] { server->tls()->say_goodbye(); }); // as Go's CloseWrite
  for (int time = 0; time < 2; ++time) {
    Reader reader{client, 1};
    fixture.run([&] { reader.go(); });
    EXPECT_EQ(reader.ended.get_future().get(), SY_OK);
  }
}

} // namespace
} // namespace switchyard::host
