#include "failing_sendmsg.hpp"

#include <host/isolate/isolated_process.hpp>

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <tests/directories.hpp>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <string>
#include <thread>

namespace switchyard::host {
namespace {

/// Has the process of answers_and_ends say `last_words` and end, after the host has looked at its
/// channel and before it looks at the process: what a process prints is read between the two.
boost::system::result<Answer, std::string> stop_one_that_says(const std::string& last_words) {
  pid_t id = 0;
  const auto let_it_end = [&id](const LogLine&) {
    siginfo_t seen{};
    ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(id), &seen, WSTOPPED), 0);
    ASSERT_EQ(::kill(id, SIGCONT), 0);
    ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(id), &seen, WEXITED | WNOWAIT), 0);
  };
  IsolatedProcess process{
      tests::source("tests/host/isolate/answers_and_ends"), {let_it_end, {}, {}, {}}};
  const auto until = IsolatedProcess::Clock::now() + std::chrono::minutes{1};
  EXPECT_EQ(process.start(last_words, 0, until), std::nullopt);
  id = process.id();
  return process.exchange({Function::Stop}, until);
}

TEST(IsolatedProcess, IsHeardWhenItAnswersAndEndsAtOnce) {
  const auto answer = stop_one_that_says(encode(Answer{SY_INTERNAL, "the last"}));
  ASSERT_TRUE(answer.has_value());
  EXPECT_EQ(answer->text, "the last");
}

TEST(IsolatedProcess, HasEndedByItselfWhenItEndsWithoutAnAnswer) {
  const auto answer = stop_one_that_says("");
  ASSERT_TRUE(answer.has_error());
  EXPECT_EQ(answer.error(), "");
}

TEST(IsolatedProcess, IsTakenToEndWhenACallFindsItsChannelClosed) {
  IsolatedProcess process{tests::source("tests/host/isolate/closes_its_channel"), {}};
  const auto until = IsolatedProcess::Clock::now() + std::chrono::minutes{1};
  ASSERT_EQ(process.start("", 0, until), std::nullopt);
  siginfo_t seen{};
  ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(process.id()), &seen, WSTOPPED), 0);

  const auto answer = process.exchange({Function::Stop}, until);
  ASSERT_TRUE(answer.has_error());
  EXPECT_EQ(answer.error(), "");
  EXPECT_EQ(process.end(), "the end of its channel");
}

TEST(IsolatedProcess, IsNotWaitedForBeyondTheLimitWhileTheKernelLacksMemory) {
  std::thread{[] {
    ASSERT_TRUE(let_sendmsg_fail(ENOMEM));
    IsolatedProcess process{tests::source("tests/host/isolate/closes_its_channel"), {}};
    const auto said = process.start("", 1, IsolatedProcess::Clock::now());
    EXPECT_EQ(said, "its process did not take its channels");
  }}.join();
}

} // namespace
} // namespace switchyard::host
