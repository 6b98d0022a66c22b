#include <switchyard/commands.h>

#include <host/cluster/plugin_commands.hpp>

#include <boost/json/serialize.hpp>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace switchyard::host {
namespace {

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
    ASSERT_TRUE(
        interfaces
            .publish(
                "switchyard.test.commands/1", &table, &conduct, std::chrono::steady_clock::now())
            .empty());
    const PluginCommands commands{interfaces, [](const std::function<void()>& run) { run(); }};
    const auto lines = commands.answer("test.do", {{"command", "test.do"}}).fetch();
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
    ASSERT_TRUE(interfaces.publish("switchyard.test.commands/1", &table, &each, {}).empty());
    const PluginCommands commands{interfaces, [](const std::function<void()>& run) { run(); }};
    const auto lines = commands.answer("test.do", {{"command", "test.do"}}).fetch();
    EXPECT_TRUE(lines.at(0).at("error").as_string().ends_with(each.heard)) << each.answer;
  }
}

} // namespace
} // namespace switchyard::host
