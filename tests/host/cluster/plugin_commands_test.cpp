#include <switchyard/commands.h>

#include <host/cluster/plugin_commands.hpp>

#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <latch>
#include <string>

namespace switchyard::host {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kId = "switchyard.test.commands/1";

void at_once(const std::function<void()>& run) {
  run();
}

auto ask(PluginCommands& commands, std::chrono::milliseconds limit = 1min) {
  return commands.answer("test.do", {{"command", "test.do"}}, limit).fetch();
}

/// What a plugin does with a request.
struct Conduct {
  int answers;
  sy_status returns;
  std::string heard; ///< by the operator
};

sy_status carry_out(void* provider, sy_string, sy_control_done done, void* context) {
  const auto& conduct = *static_cast<const Conduct*>(provider);
  for (int number = 1; number <= conduct.answers; ++number) {
    const auto answer = R"({"answer":)" + std::to_string(number) + '}';
    done(context, SY_OK, {answer.data(), answer.size()});
  }
  return conduct.returns;
}

TEST(PluginCommands, AreAnsweredOnceWhateverThePluginDoes) {
  const sy_commands table{sizeof(sy_commands), 0, &carry_out};
  Conduct conducts[] = {
      {1, SY_OK, R"({"answer":1})"},
      {0, SY_INVALID, R"({"error":"the plugin takes no such request"})"},
      {2, SY_OK, R"({"answer":1})"},
      {1, SY_INVALID, R"({"answer":1})"},
  };
  for (auto& conduct : conducts) {
    Interfaces interfaces;
    ASSERT_TRUE(interfaces.publish(kId, &table, &conduct, {}).empty());
    PluginCommands commands{interfaces, &at_once};
    const auto lines = ask(commands);
    ASSERT_EQ(lines.size(), 1U);
    EXPECT_EQ(boost::json::serialize(lines.front()), conduct.heard);
  }
}

TEST(PluginCommands, PassNoAnswerThatWouldBeTakenForAnother) {
  struct Case {
    sy_status status;
    std::string answer;
    std::string heard;
  } cases[] = {
      {SY_INVALID, R"({"error":{"code":7}})", "the plugin says no reason"},
      {SY_OK, R"({"phase":"compacting"})", "which no answer may have"},
      {SY_OK, R"({"rates":[1.5,{"worst":1e999}]})", "a number that is out of range"},
  };

  const auto answers =
      [](void* provider, sy_string, sy_control_done done, void* context) -> sy_status {
    const auto& told = *static_cast<const Case*>(provider);
    done(context, told.status, {told.answer.data(), told.answer.size()});
    return SY_OK;
  };
  const sy_commands table{sizeof(sy_commands), 0, answers};
  for (auto& each : cases) {
    Interfaces interfaces;
    ASSERT_TRUE(interfaces.publish(kId, &table, &each, {}).empty());
    PluginCommands commands{interfaces, &at_once};
    const auto lines = ask(commands);
    EXPECT_TRUE(lines.at(0).at("error").as_string().ends_with(each.heard)) << each.answer;
  }
}

TEST(PluginCommands, GiveUpOneThatBlocksAndGoOnWithTheNextGeneration) {
  const auto blocks = [](void* provider, sy_string, sy_control_done done, void* context) {
    static_cast<std::latch*>(provider)->wait();
    done(context, SY_OK, {"{}", 2});
    return sy_status{SY_OK};
  };
  const sy_commands blocking{sizeof(sy_commands), 0, blocks};
  const sy_commands sound{sizeof(sy_commands), 0, &carry_out};
  std::latch released{1};
  Conduct next{1, SY_OK, {}};
  static auto& interfaces = *new Interfaces; // the thread that is given up may outlive this test
  PluginCommands commands{interfaces, &at_once};
  const auto heard = [&](std::chrono::milliseconds limit) {
    return boost::json::serialize(ask(commands, limit).at(0));
  };

  ASSERT_TRUE(interfaces.publish(kId, &blocking, &released, {}).empty());
  EXPECT_THAT(heard(1ms), testing::HasSubstr("has not returned from carry_out() within 1 ms"));
  EXPECT_THAT(heard(1min), testing::HasSubstr("still in carry_out() of an earlier command"));

  EXPECT_TRUE(interfaces.publish(kId, &sound, &next, {}).empty());
  EXPECT_EQ(heard(1min), R"({"answer":1})");
  EXPECT_THAT(
      interfaces.leased_by(kId, &released),
      testing::ElementsAre(testing::StartsWith("the command ")));

  released.count_down();
  EXPECT_TRUE(interfaces.revoke(kId, &released, std::chrono::steady_clock::now() + 1min).empty());
}

} // namespace
} // namespace switchyard::host
