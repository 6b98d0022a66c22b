#include <host/crash/boundary.hpp>
#include <host/serve/loop_watch.hpp>

#include <boost/asio/post.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/sinks/ringbuffer_sink.h>
#include <spdlog/spdlog.h>

#include <array>
#include <chrono>
#include <memory>
#include <thread>

namespace switchyard::host {
namespace {

namespace net = boost::asio;
using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;
using testing::StartsWith;

/// Two loops, which have a turn when the test gives them one.
class WatchedLoops : public testing::Test {
protected:
  WatchedLoops() {
    sink_->set_pattern("%l %v");
    for (auto& loop : loops)
      watch.add(loop.get_executor());
  }

  void turn(std::size_t loop) {
    loops.at(loop).restart();
    loops.at(loop).poll();
  }

  /// So many looks with a limit of 3 s, while only loop 0 has turns.
  void look(int times, std::chrono::milliseconds apart = LoopWatch::kInterval) {
    while (times-- > 0) {
      turn(0);
      watch.look(3s, now_ += apart);
    }
  }

  [[nodiscard]] std::vector<std::string> logged() const { return sink_->last_formatted(); }

private:
  std::chrono::steady_clock::time_point now_;
  const std::shared_ptr<spdlog::sinks::ringbuffer_sink_st> sink_ =
      std::make_shared<spdlog::sinks::ringbuffer_sink_st>(8);

protected:
  std::array<net::io_context, 2> loops;
  LoopWatch watch{std::make_shared<spdlog::logger>("test", sink_)};
};

TEST_F(WatchedLoops, ThatAreSlowAgainAndAgainAreNotStuck) {
  for (int round = 0; round < 3; ++round) {
    look(2);
    EXPECT_THAT(watch.stuck(), IsEmpty());
    turn(1);
    look(1);
  }
  EXPECT_THAT(logged(), IsEmpty());
}

TEST_F(WatchedLoops, OneWithoutATurnIsLoggedOnceAndAskedOnce) {
  look(3);
  EXPECT_THAT(watch.stuck(), SizeIs(1));
  look(2);
  EXPECT_EQ(
      to_string(watch.stuck().at(0)),
      "loop 1 has had no turn for 5 s, and is in no call of a plugin");
  EXPECT_THAT(logged(), ElementsAre(StartsWith("error loop 1 has had no turn for 3 s")));
  EXPECT_EQ(loops[1].poll(), 1U);
}

TEST_F(WatchedLoops, OneThatGoesOnIsNotStuckAndCanBeAgain) {
  look(4);
  turn(1);
  EXPECT_THAT(watch.stuck(), IsEmpty());
  look(4);
  EXPECT_THAT(
      logged(),
      ElementsAre(
          StartsWith("error loop 1"),
          StartsWith("warning loop 1 goes on after 4 s"),
          StartsWith("error loop 1 has had no turn for 3 s")));
}

TEST_F(WatchedLoops, TimeCountsInWhichNobodyLooked) {
  look(1);
  look(1, 10s);
  EXPECT_THAT(logged(), ElementsAre(StartsWith("error loop 1 has had no turn for 11 s")));
}

TEST_F(WatchedLoops, NoneIsStuckForHavingBeenStoppedWithTheProcess) {
  turn(1);
  look(1);
  look(1, 60s);
  turn(1);
  look(1);
  EXPECT_THAT(logged(), IsEmpty());
}

TEST_F(WatchedLoops, OneThatIsStuckInAPluginIsSaidWithIt) {
  turn(1);
  const BoundaryCrossed crossed{"serve()", "netrpc"}; // on the thread that has run it
  look(4);
  EXPECT_EQ(
      to_string(watch.stuck().at(0)),
      "loop 1 has had no turn for 3 s: it is kept by plugin netrpc (serve())");
}

TEST_F(WatchedLoops, TheFirstToTurnIsOneThatIsNotStuck) {
  const auto now = std::chrono::steady_clock::now();
  EXPECT_EQ(watch.first_to_turn(now), std::nullopt);

  auto work = net::make_work_guard(loops[1]);
  const std::jthread runs{[this] { loops[1].run(); }};
  EXPECT_EQ(watch.first_to_turn(now + 1min), 1U);
  work.reset();
}

} // namespace
} // namespace switchyard::host
