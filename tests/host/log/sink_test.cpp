#include <host/log/sink.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/logger.h>
#include <sys/socket.h>

#include <array>
#include <cstdlib>
#include <fcntl.h>
#include <poll.h>
#include <string>
#include <termios.h>
#include <thread>
#include <unistd.h>

namespace switchyard::host {
namespace {

using namespace std::chrono_literals;

/// To read and to write.
using Ends = std::array<int, 2>;

Ends open_pipe() {
  Ends ends{-1, -1};
  EXPECT_EQ(::pipe(ends.data()), 0);
  return ends;
}

Ends open_socket() {
  Ends ends{-1, -1};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  return ends;
}

Ends open_pseudoterminal() {
  const int master = ::posix_openpt(O_RDWR | O_NOCTTY);
  EXPECT_EQ(::unlockpt(master), 0);
  std::array<char, 64> name{};
  EXPECT_EQ(::ptsname_r(master, name.data(), name.size()), 0);
  const int slave = ::open(name.data(), O_RDWR | O_NOCTTY);
  termios mode{};
  ::tcgetattr(slave, &mode);
  ::cfmakeraw(&mode);
  ::tcsetattr(slave, TCSANOW, &mode);
  return {master, slave};
}

struct Channel {
  const char* name;
  Ends (*open)();
};

class SinkInto : public testing::TestWithParam<Channel> {
protected:
  ~SinkInto() override {
    for (const int end : ends_)
      ::close(end);
  }

  spdlog::logger logger(std::chrono::milliseconds patience) {
    sink_ = std::make_shared<Sink>(ends_[1], false, patience);
    sink_->set_pattern("%v");
    return spdlog::logger{"test", sink_};
  }

  /// False when nothing has come within `limit`.
  bool read(std::chrono::milliseconds limit) {
    pollfd waiting{ends_[0], POLLIN, 0};
    if (::poll(&waiting, 1, static_cast<int>(limit.count())) != 1) return false;
    std::array<char, 1 << 16> piece{};
    const auto size = ::read(ends_[0], piece.data(), piece.size());
    if (size > 0) read_.append(piece.data(), static_cast<std::size_t>(size));
    return size > 0;
  }

  const Ends ends_ = GetParam().open();
  const std::string long_line_ = std::string(10'000, 'x'); // more than one write
  std::shared_ptr<Sink> sink_;
  std::string read_;
};

TEST_P(SinkInto, LosesLinesThatNobodyReadsAndSaysHowMany) {
  auto log = logger(1ms);
  for (int i = 0; i < 200; ++i)
    log.info(long_line_);
  const auto lost = sink_->lost();
  EXPECT_GT(lost, 0U);
  EXPECT_LT(lost, 200U);

  // When a terminal has room again is not the reader's to know.
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  for (std::uint64_t before = 0; before != sink_->lost();) {
    ASSERT_LT(std::chrono::steady_clock::now(), deadline) << "no line is taken any more";
    before = sink_->lost();
    while (read(0ms)) {
    }
    log.info("again");
  }
  while (!read_.ends_with("again\n"))
    ASSERT_TRUE(read(60s));

  // A terminal may get room in between, as the kernel moves its bytes on: the loss is told in parts
  // then. It may also take half of such a line, which is said again.
  const std::string notice = "\nstandard error took no more: lines are lost count=";
  std::uint64_t told = 0;
  for (auto at = read_.find(notice); at != std::string::npos; at = read_.find(notice, at + 1))
    told += std::strtoull(&read_[at + notice.size()], nullptr, 10);
  if (::isatty(ends_[1]) == 1) {
    EXPECT_GE(told, sink_->lost());
  } else {
    EXPECT_EQ(told, sink_->lost());
  }
}

TEST_P(SinkInto, LosesNothingForAReaderThatIsOnlyBehind) {
  auto log = logger(1h);
  std::string expected;
  for (int i = 0; i < 200; ++i)
    expected += long_line_ + '\n';
  std::thread reader{[&] {
    while (read_.size() < expected.size() && read(60s)) {
    }
  }};
  for (int i = 0; i < 200; ++i)
    log.info(long_line_);
  reader.join();
  EXPECT_EQ(sink_->lost(), 0U);
  EXPECT_TRUE(read_ == expected);
}

INSTANTIATE_TEST_SUITE_P(
    Log,
    SinkInto,
    testing::Values(
        Channel{"Pipe", &open_pipe},
        Channel{"Socket", &open_socket},
        Channel{"Terminal", &open_pseudoterminal}),
    [](const auto& channel) { return channel.param.name; });

TEST(Sink, CountsWhatAFullDiskRefuses) {
  const int full = ::open("/dev/full", O_WRONLY);
  ASSERT_GE(full, 0);
  const auto sink = std::make_shared<Sink>(full, false, 1h);
  spdlog::logger log{"test", sink};
  log.info("one");
  log.info("two");
  EXPECT_EQ(sink->lost(), 2U);
  ::close(full);
}

} // namespace
} // namespace switchyard::host
