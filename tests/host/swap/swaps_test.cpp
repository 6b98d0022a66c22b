// Real plugins, swapped; what a loop would do is left out.
#include <host/plugin/plugin_set.hpp>
#include <host/swap/real_time.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <tests/host/broken_plugins/yard.hpp>
#include <tests/host/swap/lease_holder.hpp>
#include <tests/host/swap/policy.hpp>
#include <tests/host/swap/run_until.hpp>
#include <tests/host/swap/stubborn_call.hpp>

#include <thread>
#include <unistd.h>

namespace switchyard::host {
namespace {

namespace json = boost::json;
namespace net = boost::asio;
using namespace std::chrono_literals;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class Swapping : public testing::Test {
protected:
  void start(std::initializer_list<const char*> fixtures, std::size_t refused = 0) {
    if (refused != 0) yard.config.host.on_plugin_failure = OnPluginFailure::Continue;
    for (const auto* fixture : fixtures)
      yard.put_and_enable(fixture);
    set.emplace(yard.config, yard.services, LoopServices{});
    ASSERT_THAT(texts(set->start()), SizeIs(refused));
    swaps.emplace(SwapSurroundings{
        context,
        yard.config,
        *set,
        yard.services,
        records,
        [this] {
          switched = set->dispatch();
          switched_under = policy();
        },
        [this] {
          waited_unswitched += switched != set->dispatch();
          waited_under = policy();
          ++follows;
          return stuck;
        }});
  }

  /// The answer to a reply: the sentence of a refusal, or "" and the lines in `phases`.
  std::string answer(const ControlReply& reply) {
    run_until(*context, [&] { return reply.ended(); });
    phases.clear();
    for (const auto& line : reply.fetch()) {
      if (line.contains("phase")) {
        phases.emplace_back(line.at("phase").as_string());
      } else {
        last = line;
      }
    }
    return last.contains("error") ? std::string{last.at("error").as_string()} : std::string{};
  }

  [[nodiscard]] Generations& plugin(std::string_view name) const { return *set->find(name); }

  [[nodiscard]] std::string outcome(std::string_view name) const {
    return json::serialize(swaps->last(name));
  }

  /// Swaps a plugin for itself, up to where its canary has begun and has not been looked at.
  ControlReply begin_canary(const CanaryTerms& terms, const std::string& name = "tag_64") {
    auto reply = swaps->swap(name, "", terms);
    run_until(*context, [&] {
      const auto* candidate = plugin(name).candidate();
      return reply.ended() || (candidate != nullptr && candidate->share() != 0);
    });
    return reply;
  }

  /// Who gets the next `count` connections of tag 64: a generation a digit.
  [[nodiscard]] std::string destinations(int count) const {
    const auto& dispatch = *set->dispatch();
    std::string all;
    while (count-- > 0)
      all += std::to_string(dispatch.next(*dispatch.routes.by_tag(64)).generation.generation());
    return all;
  }

  Yard yard{0ms};
  const std::shared_ptr<net::io_context> context = std::make_shared<net::io_context>(1);
  SwapRecords records = *SwapRecords::open(yard.data_dir());
  std::optional<PluginSet> set;
  std::optional<Swaps> swaps;
  std::vector<std::string> phases;
  json::object last;
  std::shared_ptr<const Dispatch> switched;
  int follows = 0;
  int waited_unswitched = 0; ///< for the loops, while they had to go by the routes of before
  int switched_under = -1;   ///< which policy(); as the next one
  int waited_under = -1;
  std::optional<std::string> stuck;
};

TEST_F(Swapping, PutsOneGenerationInThePlaceOfAnotherAndUnloadsIt) {
  yard.config.swap.window = 0ms;
  start({"one", "tag_64"});
  const auto old = plugin("tag_64").serving().staged();
  EXPECT_EQ(answer(swaps->swap("tag_64", "")), "");
  EXPECT_THAT(
      phases,
      ElementsAre("verified", "planned", "probed", "started", "activated", "healthy", "flipped"));
  EXPECT_EQ(follows, 1);
  EXPECT_EQ(waited_unswitched, 0);
  auto& serving = plugin("tag_64").serving();
  EXPECT_EQ(serving.generation(), 2U);
  EXPECT_EQ(set->dispatch()->plugins[1], &serving);
  run_until(*context, [&] { return plugin("tag_64").leaving().empty(); });
  EXPECT_FALSE(std::filesystem::exists(old)) << "it is unmapped";
  EXPECT_THAT(outcome("tag_64"), HasSubstr("\"result\":\"committed\""));
  EXPECT_EQ(plugin("one").serving().generation(), 1U);
}

// Without the right to real time both are the same policy.
TEST_F(Swapping, FlipsInRealTimeAndWaitsForTheLoopsAsBefore) {
  const auto before = policy();
  start({"one"});
  EXPECT_EQ(answer(swaps->swap("one", "")), "");
  EXPECT_EQ(waited_under, before);
  const RealTime raised;
  EXPECT_EQ(switched_under, policy());
}

TEST_F(Swapping, NeverGivesANumberTwice) {
  yard.config.swap.window = 0ms;
  start({"one"});
  for (std::uint32_t generation = 2; generation < 6; ++generation) {
    ASSERT_EQ(answer(swaps->swap("one", "")), "");
    EXPECT_EQ(plugin("one").serving().generation(), generation);
    run_until(*context, [&] { return plugin("one").leaving().empty(); });
  }
}

// The consumer has registered with the provider and holds a handle on it.
TEST_F(Swapping, LeadsConsumersToTheNewProvider) {
  yard.config.swap.window = 1h;
  start({"clock", "alarm"});
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  EXPECT_THAT(yard.services.metrics.text(), HasSubstr("\nswitchyard_clock_bindings 2"))
      << "both generations have what is registered";
  EXPECT_THAT(plugin("alarm").serving().health().error().text, HasSubstr("clock=42"));
  ASSERT_NE(plugin("clock").warm(), nullptr);
  EXPECT_EQ(plugin("clock").warm()->state(), PluginState::Warm);

  EXPECT_THAT(answer(swaps->swap("alarm", "")), HasSubstr("through others, to plugin clock"));
  EXPECT_EQ(answer(swaps->take_back("clock")), "");
  EXPECT_EQ(plugin("clock").serving().generation(), 1U);
  EXPECT_THAT(plugin("alarm").serving().health().error().text, HasSubstr("clock=42"));
  run_until(*context, [&] { return plugin("clock").leaving().empty(); });
  EXPECT_THAT(yard.services.metrics.text(), HasSubstr("\nswitchyard_clock_bindings 1"));
  EXPECT_THAT(outcome("clock"), HasSubstr("generation 2 was taken back"));
  const auto once_more = answer(swaps->take_back("clock"));
  EXPECT_THAT(once_more, HasSubstr("has no version to go back to"));
  EXPECT_THAT(once_more, HasSubstr("its last swap is rolled back already"));
}

TEST_F(Swapping, TellsWhoWantsToRollBackBeforeTheFlipToWait) {
  start({"tag_64"});
  const auto under_way = swaps->swap("tag_64", "");
  EXPECT_THAT(answer(swaps->take_back("tag_64")), HasSubstr("is being swapped already: wait"));
  EXPECT_EQ(answer(under_way), "");
}

TEST_F(Swapping, ExchangesWhatARegistrantHasRegistered) {
  yard.config.swap.window = 1h;
  start({"clock", "alarm_well"});
  const auto bindings = [&](int count) {
    return HasSubstr("\nswitchyard_clock_bindings " + std::to_string(count) + "\n");
  };
  EXPECT_EQ(answer(swaps->swap("alarm_well", "")), "");
  EXPECT_THAT(yard.services.metrics.text(), bindings(1)) << "one set, not both";
  EXPECT_EQ(answer(swaps->take_back("alarm_well")), "");
  run_until(*context, [&] { return plugin("alarm_well").leaving().empty(); });
  EXPECT_THAT(yard.services.metrics.text(), bindings(1));
  EXPECT_EQ(plugin("alarm_well").serving().generation(), 1U);

  EXPECT_THAT(
      answer(swaps->swap("alarm_well", yard.put("fail_in_activate"))), HasSubstr("no peer"));
  EXPECT_THAT(yard.services.metrics.text(), bindings(1));
}

TEST_F(Swapping, PlansWithWhatARegistrantHasRegistered) {
  start({"clock", "alarm_well"});
  EXPECT_EQ(answer(swaps->plan("alarm_well", "")), "");
  EXPECT_EQ(json::serialize(last.at("registers_with")), R"(["test.clock/1"])");
}

TEST_F(Swapping, DoesWithUsersWhatTheirManifestsSay) {
  yard.config.swap.window = 1h;
  start({"clock", "alarm_restart", "alarm_drain_first"});
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  run_until(*context, [&] { return plugin("alarm_restart").serving().generation() == 2; });
  EXPECT_EQ(plugin("alarm_drain_first").serving().generation(), 1U);
  EXPECT_TRUE(plugin("alarm_drain_first").serving().health()) << "it reaches its clock again";
}

TEST_F(Swapping, RemembersAcrossARestartThatASwapWasTakenBack) {
  yard.config.swap.window = 0ms;
  start({"clock", "alarm_well"});
  auto& user = plugin("alarm_well");
  const auto settled = [&](std::uint32_t generation) {
    run_until(
        *context, [&] { return user.serving().generation() == generation && user.live() == 1; });
  };
  EXPECT_EQ(answer(swaps->swap("alarm_well", yard.put("alarm_restart"))), "");
  settled(2);
  records.exchange_undone("alarm_well", "3.0.0");
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  settled(3);
  EXPECT_THAT(answer(swaps->take_back("alarm_well")), HasSubstr("has been taken back already"));
}

/// Its user has been swapped once, so that there is a version before.
class SwappingAProvider : public Swapping {
protected:
  void SetUp() override {
    yard.config.swap.window = 0ms;
    start({"clock", "alarm_well"});
    ASSERT_EQ(answer(swaps->swap("alarm_well", yard.put("alarm_restart"))), "");
    run_until(*context, [&] { return plugin("alarm_well").live() == 1; });
    yard.config.swap.window = 1h;
  }

  void await_restart(std::uint32_t generation) {
    auto& user = plugin("alarm_well");
    run_until(*context, [&] {
      return user.serving().generation() == generation && user.leaving().empty();
    });
  }
};

TEST_F(SwappingAProvider, LeavesNoRestartToTakeBackByItself) {
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  await_restart(3);
  EXPECT_THAT(answer(swaps->take_back("alarm_well")), HasSubstr("is in its rollback window"));
  EXPECT_EQ(plugin("alarm_well").serving().generation(), 3U);

  EXPECT_EQ(answer(swaps->take_back("clock")), "");
  await_restart(4);
  EXPECT_EQ(answer(swaps->take_back("alarm_well")), "");
  EXPECT_EQ(plugin("alarm_well").serving().manifest()->id, "test.alarm_well");
}

TEST_F(SwappingAProvider, TakesNoFailedRestartForASwapThatWasTakenBack) {
  yard.config.swap.health_interval = 1ms;
  yard.config.swap.window = 0ms;
  ASSERT_EQ(answer(swaps->swap("alarm_well", yard.put("alarm_tiring"))), "");
  await_restart(3);
  yard.config.swap.window = 1h;
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  run_until(*context, [&] { return plugin("clock").serving().generation() == 1; });
  EXPECT_EQ(records.exchange_undone("alarm_well", ""), "");
}

TEST_F(Swapping, TakesAProviderBackWhenItsUserCannotBeRestarted) {
  yard.config.swap.window = 1h;
  start({"clock", "alarm_restart"});
  std::filesystem::remove(plugin("alarm_restart").serving().staged());
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  run_until(*context, [&] { return plugin("clock").serving().generation() == 1; });
  EXPECT_THAT(
      outcome("clock"), HasSubstr("plugin alarm_restart, which is restarted with it, was not"));
}

TEST_F(Swapping, TakesAProviderBackWhenItsRestartedUserTurnsBad) {
  yard.config.swap.window = 1h;
  yard.config.swap.health_interval = 1ms;
  start({"clock", "alarm_tiring"});
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  run_until(*context, [&] { return plugin("clock").serving().generation() == 1; });
  EXPECT_THAT(
      outcome("clock"), AllOf(HasSubstr("is restarted with it"), HasSubstr("was not well")));
}

TEST_F(Swapping, RestartsAUserAnewThatHasStartedWithAProviderWhichIsTakenBack) {
  yard.config.swap.window = 1h;
  start({"clock", "alarm_restart"});
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  auto& user = plugin("alarm_restart");
  run_until(*context, [&] {
    return user.candidate() != nullptr && user.candidate()->state() == PluginState::Started;
  });
  EXPECT_EQ(answer(swaps->take_back("clock")), "");
  run_until(*context, [&] { return user.serving().generation() != 1; });
  EXPECT_EQ(user.serving().generation(), 3U);
}

TEST_F(Swapping, LeavesAProviderWhoseUserIsPinnedAndWouldBeRestarted) {
  start({"clock", "bell", "ear_pin"});
  EXPECT_THAT(
      answer(swaps->swap("clock", "")),
      AllOf(HasSubstr("restarted with it: plugin bell: "), HasSubstr("wants it pinned")));
}

TEST_F(Swapping, AlsoWhenOnlyItsNewVersionProvidesWhatThatUses) {
  start({"one", "bell_optional", "ear_pin"});
  EXPECT_THAT(
      answer(swaps->swap("one", yard.put("clock"))),
      HasSubstr("restarted with it: plugin bell_optional: "));
}

TEST_F(Swapping, PlansWithWhatOnlyTheNewVersionProvides) {
  start({"one", "bell_optional", "ear_pin"});
  EXPECT_EQ(answer(swaps->plan("one", yard.put("clock"))), "");
  EXPECT_THAT(json::serialize(last.at("dependents")), HasSubstr("bell_optional"));
  EXPECT_THAT(json::serialize(last.at("not_now")), HasSubstr("restarted with it"));
}

TEST_F(Swapping, PlansWithWhatOnlyTheNewVersionUses) {
  yard.config.swap.window = 1h;
  start({"one", "clock"});
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  EXPECT_EQ(answer(swaps->plan("one", yard.put("alarm_well"))), "");
  EXPECT_THAT(json::serialize(last.at("not_now")), HasSubstr("is in its rollback window"));
}

TEST_F(Swapping, StopsNoProviderBeforeAWarmGenerationThatRequiresIt) {
  yard.config.swap.window = 1h;
  start({"alarm_well", "clock"});
  EXPECT_EQ(answer(swaps->swap("alarm_well", yard.put("one"))), "");
  set->stop();
  auto unloaded = yard.log();
  std::erase_if(unloaded, [](const auto& line) { return line.find(" unloaded") == line.npos; });
  ASSERT_EQ(unloaded.size(), 3U);
  EXPECT_THAT(unloaded.back(), HasSubstr("clock"));
}

TEST_F(Swapping, TakesAnInterfaceAwayWithTheFlipAndRestartsItsUsers) {
  yard.config.swap.window = 1h;
  start({"clock", "alarm_optional_restart"});
  auto* handle = yard.services.interfaces.open(this, "test", "test.clock/1");
  const auto provided = [&] {
    sy_lease lease{};
    const auto status = Interfaces::acquire(handle, &lease);
    Interfaces::release(&lease);
    return status == SY_OK;
  };
  const auto restarted_as = [&](std::uint32_t generation) {
    auto& user = plugin("alarm_optional_restart");
    run_until(*context, [&] {
      return user.serving().generation() == generation && user.leaving().empty();
    });
  };
  const auto without = yard.put("one");

  EXPECT_EQ(answer(swaps->swap("clock", without)), "");
  EXPECT_FALSE(provided()) << "the one that has it is warm";
  restarted_as(2);
  EXPECT_EQ(answer(swaps->take_back("clock")), "");
  EXPECT_TRUE(provided());
  restarted_as(3);
}

TEST_F(Swapping, LeadsNoLeaseToAVersionThatWasTakenBack) {
  yard.config.swap.window = 1h;
  start({"one"});
  EXPECT_EQ(answer(swaps->swap("one", yard.put("clock"))), "");
  ASSERT_TRUE(swaps->take_back("one").ended()); // and has not stopped yet
  sy_lease lease{};
  EXPECT_EQ(
      Interfaces::acquire(yard.services.interfaces.open(this, "test", "test.clock/1"), &lease),
      SY_REVOKED);
  Interfaces::release(&lease);
}

TEST_F(Swapping, LetsNobodyComeToNeedWhatMayBeTakenBack) {
  yard.config.swap.window = 1h;
  start({"one", "two"});
  EXPECT_EQ(answer(swaps->swap("one", yard.put("clock"))), "");
  EXPECT_THAT(
      answer(swaps->swap("two", yard.put("alarm_well"))),
      HasSubstr("through others, to plugin one, which is in its rollback window"));
}

TEST_F(Swapping, LetsNobodyTakeWhatAWarmGenerationHas) {
  yard.config.swap.window = 1h;
  start({"tag_64", "two"});
  EXPECT_EQ(answer(swaps->swap("tag_64", yard.put("one"))), "");
  EXPECT_THAT(
      answer(swaps->swap("two", yard.put("tag_64_too"))),
      AllOf(HasSubstr("would keep plugin tag_64 from being taken back"), HasSubstr("tag 64")));
}

TEST_F(Swapping, ASecondProviderThatIsRefusedTakesNoUserWithIt) {
  start({"clock", "clock_too", "alarm_well"}, 1);
  EXPECT_EQ(plugin("alarm_well").serving().state(), PluginState::Serving);
}

TEST_F(Swapping, NamesTheProviderThatAUserWaitsFor) {
  start({"no_table", "alarm_well"}, 2);
  EXPECT_EQ(
      answer(swaps->swap("alarm_well", "")),
      "plugin alarm_well: requires test.clock/1 of plugin no_table, which does not serve");
  EXPECT_EQ(answer(swaps->swap("no_table", yard.put("clock"))), "");
  EXPECT_EQ(answer(swaps->swap("alarm_well", "")), "");
}

TEST_F(Swapping, NobodyPinsAProviderThatDoesNotServe) {
  start({"no_table", "alarm_optional_pin"}, 1);
  EXPECT_EQ(answer(swaps->swap("no_table", yard.put("clock"))), "");
  EXPECT_THAT(answer(swaps->swap("no_table", "")), HasSubstr("wants it pinned"));
}

TEST_F(Swapping, GivesNoLeaseOnAProviderThatIsTooOld) {
  start({"clock", "alarm_newer_optional"});
  auto& user = plugin("alarm_newer_optional").serving();
  EXPECT_THAT(user.health().error().text, HasSubstr("no clock"));
  EXPECT_EQ(answer(swaps->swap("clock", yard.put("clock_newer"))), "");
  EXPECT_TRUE(user.health());
}

TEST_F(Swapping, RefusesAProviderThatCannotBeToldFromTheOneBefore) {
  start({"clock_same_instance"});
  EXPECT_THAT(answer(swaps->swap("clock_same_instance", "")), HasSubstr("the same instance"));
  EXPECT_TRUE(yard.services.interfaces.knows(
      "test.clock/1", plugin("clock_same_instance").serving().handle()));
}

TEST_F(Swapping, RefusesAProviderThatWouldDropWhatIsRegistered) {
  start({"clock", "alarm_well"});
  const auto file = yard.put("clock_no_registrar");
  const auto refused = HasSubstr("does not say \"registrar\" of test.clock/1 any more");
  EXPECT_THAT(answer(swaps->plan("clock", file)), refused);
  EXPECT_THAT(answer(swaps->swap("clock", file)), refused);
}

TEST_F(Swapping, LeavesAProviderWhileAUserDoesNotLetGoFirst) {
  yard.config.limits.control_timeout = 4s;
  start({"clock", "alarm_drain_first"});
  auto& user = plugin("alarm_drain_first").serving();
  sy_lease lease{};
  auto* handle = yard.services.interfaces.open(&user.services(), user.name(), "test.clock/1");
  ASSERT_EQ(Interfaces::acquire(handle, &lease), SY_OK);
  EXPECT_THAT(
      answer(swaps->swap("clock", "")), HasSubstr("plugin alarm_drain_first holds a lease on it"));
  EXPECT_EQ(plugin("clock").serving().generation(), 1U);
  EXPECT_TRUE(user.health()) << "it reaches its clock again";
  Interfaces::release(&lease);
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
}

TEST_F(Swapping, WaitsInARollbackTooForWhoWantsToLetGoFirst) {
  yard.config.swap.window = 1h;
  start({"clock", "alarm_drain_first"});
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  auto* handle = yard.services.interfaces.open(
      &plugin("alarm_drain_first").serving().services(), "alarm_drain_first", "test.clock/1");
  const auto user = hold_until_kept_away(handle);
  EXPECT_EQ(answer(swaps->take_back("clock")), "");
}

TEST_F(Swapping, LeavesAProviderThatAUserWantsPinned) {
  start({"clock", "alarm_pin"});
  EXPECT_THAT(
      answer(swaps->swap("clock", "")), HasSubstr("to plugin alarm_pin, which wants it pinned"));
  EXPECT_EQ(answer(swaps->plan("clock", "")), "");
  EXPECT_THAT(json::serialize(last.at("dependents")), HasSubstr("\"on_swap\":\"pin\""));
  EXPECT_THAT(json::serialize(last.at("not_now")), HasSubstr("wants it pinned"));
}

TEST_F(Swapping, GoesBackToTheVersionBeforeWhenTheWindowIsOver) {
  yard.config.swap.window = 0ms;
  start({"one", "two"});
  EXPECT_THAT(answer(swaps->take_back("one")), HasSubstr("has no version to go back to"));
  const auto before = plugin("one").serving().sha256();
  EXPECT_EQ(answer(swaps->swap("one", yard.put("tag_64"))), "");
  run_until(*context, [&] { return plugin("one").leaving().empty(); });
  EXPECT_NE(plugin("one").serving().sha256(), before);
  EXPECT_EQ(answer(swaps->take_back("one")), "");
  EXPECT_EQ(plugin("one").serving().generation(), 3U);
  EXPECT_EQ(plugin("one").serving().sha256(), before);
}

TEST_F(Swapping, LeavesTheOldOneServingWhateverTheNewOneDoes) {
  const struct {
    const char* fixture;
    std::string says;
  } cases[] = {
      {"crash_in_constructor", "crashed its trial process"},
      {"hang_in_check", "hung its trial process"},
      {"fail_in_init", "plugin one: init() failed: the database is locked"},
      {"hang_in_init", "plugin one: init() did not return within 4 s"},
      {"fail_in_start", "plugin one: start() failed: port 53 is taken"},
      {"fail_in_activate", "plugin one: activate() failed: no peer answers"},
      {"hang_in_health", "plugin one: health() did not return within 4 s"},
      {"tag_64_too", "is taken by protocol test.tag_64 of plugin tag_64"},
      {"old_abi", "was built for switchyard ABI 0.0"},
  };

  yard.config.limits.control_timeout = 4s;
  yard.config.limits.probe_timeout = 4s;
  start({"one", "tag_64"});
  auto* const old = &plugin("one").serving();
  for (const auto& c : cases) {
    SCOPED_TRACE(c.fixture);
    EXPECT_THAT(answer(swaps->swap("one", yard.put(c.fixture))), HasSubstr(c.says));
    EXPECT_THAT(outcome("one"), HasSubstr("\"result\":\"failed\""));
    EXPECT_EQ(&plugin("one").serving(), old);
    EXPECT_EQ(old->state(), PluginState::Serving);
    EXPECT_TRUE(old->health());
    EXPECT_EQ(plugin("one").live(), 1U);
  }
  EXPECT_EQ(plugin("one").retained(), 2U) << "of those that hang";
  EXPECT_EQ(follows, 0);
}

TEST_F(Swapping, SaysWhatKeepsOneThatHasFailed) {
  start({"one"});
  EXPECT_THAT(answer(swaps->swap("one", yard.put("fail_with_thread"))), HasSubstr("no peer"));
  ASSERT_THAT(plugin("one").leaving(), SizeIs(1));
  EXPECT_THAT(
      plugin("one").leaving()[0]->why(),
      HasSubstr("no peer answers; its code stays in memory: 1 thread left"));
}

TEST_F(Swapping, EndsWhenTooMuchCodeHasStayed) {
  start({"one"});
  const auto file = yard.put("fail_with_thread");
  for (int tries = 0; tries < 16; ++tries)
    ASSERT_THAT(answer(swaps->swap("one", file)), HasSubstr("no peer"));
  EXPECT_THAT(answer(swaps->swap("one", file)), HasSubstr("the code of 16 generations"));
}

TEST_F(Swapping, GoesBackWhenALoopDoesNotFollow) {
  start({"one"});
  stuck = "loop 1 is stuck";
  EXPECT_EQ(answer(swaps->swap("one", "")), "plugin one: cannot begin to serve: loop 1 is stuck");
  EXPECT_EQ(plugin("one").serving().generation(), 1U);
  EXPECT_EQ(plugin("one").serving().state(), PluginState::Serving);
  EXPECT_EQ(plugin("one").retained(), 1U) << "the loop may still lead to it";
}

TEST_F(Swapping, EndsTheWindowWithTheNextSwapAndBoundsTheGenerations) {
  yard.config.swap.window = 1h;
  start({"drain_in_abort"});
  EXPECT_EQ(answer(swaps->swap("drain_in_abort", "")), "");
  EXPECT_EQ(answer(swaps->swap("drain_in_abort", "")), "");
  EXPECT_THAT(plugin("drain_in_abort").leaving(), SizeIs(1)) << "it drains until it is aborted";
  EXPECT_THAT(
      answer(swaps->swap("drain_in_abort", "")),
      AllOf(HasSubstr("has 3 generations"), HasSubstr("generation 1: 0 connections")));
}

TEST_F(Swapping, CutsWhatDoesNotDrain) {
  yard.config.swap.window = 0ms;
  yard.config.limits.drain_timeout = 10ms;
  start({"drain_in_abort"});
  EXPECT_EQ(answer(swaps->swap("drain_in_abort", "")), "");
  run_until(*context, [&] { return plugin("drain_in_abort").leaving().empty(); });
}

TEST_F(Swapping, TellsAllCallsBeforeTheCutAlthoughTheirRegistrantIsNotDone) {
  yard.config.swap.window = 0ms;
  yard.config.limits.drain_timeout = 10ms;
  start({"clock", "alarm_drains_in_abort"});
  auto& registrant = plugin("alarm_drains_in_abort");
  for (const auto which : {SY_END_ALL, SY_END_NOW}) {
    const auto& called = registrant.serving();
    bool before_the_cut = false;
    const StubbornCall call{
        yard.services.journal, which, [&] { before_the_cut = called.forced().empty(); }};
    EXPECT_EQ(answer(swaps->swap("alarm_drains_in_abort", "")), "");
    run_until(*context, [&] { return registrant.leaving().empty(); });
    EXPECT_TRUE(before_the_cut) << which;
  }
}

TEST_F(Swapping, EndsTheCallsOfOneThatIsStoppedWithoutADrain) {
  start({"clock", "alarm_well"});
  const StubbornCall call{yard.services.journal, SY_END_NOW, [] {}};
  auto& called = plugin("alarm_well").serving();
  called.stop();
  EXPECT_EQ(called.state(), PluginState::Unloaded) << called.why();
}

TEST_F(Swapping, RetainsAProviderThatALateExchangeIsIn) {
  start({"clock_waits_in_exchange"});
  int ends[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
  const int entry[2] = {sizeof entry, ends[0]};
  auto& journal = yard.services.journal;
  sy_registration* registration = nullptr;
  journal.keep_aside(this);
  ASSERT_EQ(
      journal.add(this, "late", "test.clock/1", "key", entry, sizeof entry, &registration, nullptr),
      SY_OK);

  std::thread given_up{[&] {
    EXPECT_EQ(journal.exchange(nullptr, this), std::nullopt);
    ::shutdown(ends[0], SHUT_WR); // or the test would wait for a provider that was never called
  }};
  char byte = 0;
  EXPECT_EQ(::read(ends[1], &byte, 1), 1);
  auto& provider = plugin("clock_waits_in_exchange").serving();
  provider.stop();
  EXPECT_THAT(provider.why(), HasSubstr("its registrar of test.clock/1 does not return"));
  EXPECT_EQ(::write(ends[1], &byte, 1), 1);
  given_up.join();
  ::close(ends[0]);
  ::close(ends[1]);
}

TEST_F(Swapping, NamesTheCallsThatKeepAGeneration) {
  yard.config.swap.window = 0ms;
  yard.config.swap.generations = 2;
  yard.config.limits.drain_timeout = 10ms;
  start({"clock", "alarm_well"});
  const StubbornCall call{yard.services.journal, SY_END_NOW, [] {}};
  EXPECT_EQ(answer(swaps->swap("alarm_well", "")), "");
  EXPECT_THAT(
      answer(swaps->swap("alarm_well", "")),
      HasSubstr("generation 1: 0 connections and 1 calls through other plugins"));
  run_until(*context, [&] { return plugin("alarm_well").leaving().empty(); });
}

TEST_F(Swapping, SpreadsTheShareOfACanaryEvenly) {
  yard.config.swap.window = 0ms;
  start({"one", "tag_64"});
  const auto reply = begin_canary({25, 1h});
  EXPECT_EQ(switched, set->dispatch());
  EXPECT_EQ(destinations(12), "211121112111");
  EXPECT_EQ(answer(swaps->swap("one", "")), "");
  EXPECT_EQ(destinations(8), "21112111") << "the flip of another plugin leaves it";

  EXPECT_EQ(answer(swaps->take_back("tag_64")), "");
  EXPECT_EQ(destinations(8), "11111111");
  EXPECT_EQ(answer(reply), "plugin tag_64: generation 2 was taken back");
  run_until(*context, [&] { return plugin("tag_64").live() == 1; });
}

TEST_F(Swapping, FlipsACanaryThatHasLastedItsTime) {
  start({"tag_64"});
  EXPECT_EQ(answer(swaps->swap("tag_64", "", CanaryTerms{25, 1ms})), "");
  std::erase(phases, "canary"); // as many as the machine had time for
  EXPECT_THAT(
      std::vector(phases.end() - 4, phases.end()),
      ElementsAre("healthy", "canary begun", "canary passed", "flipped"));
  EXPECT_EQ(destinations(4), "2222");
}

TEST_F(Swapping, GivesACanaryItsShareOfEachProtocol) {
  start({"two_protocols"});
  static_cast<void>(begin_canary({50, 1h}, "two_protocols"));
  const auto& dispatch = *set->dispatch();
  std::string all;
  for (const auto* protocol : {"test.a", "test.b", "test.a", "test.b"})
    all += std::to_string(
        dispatch.next(*dispatch.routes.by_protocol(protocol)).generation.generation());
  EXPECT_EQ(all, "2211");
}

TEST_F(Swapping, JudgesACanaryAtItsEndByHoweverFew) {
  start({"tag_64"});
  auto& old = plugin("tag_64").serving().services();
  old.taken = old.errors = 1000; // long ago, and no excuse
  const auto reply = begin_canary({25, 1ms});
  old.taken += 3;
  auto& fresh = plugin("tag_64").candidate()->services();
  fresh.taken = fresh.errors = 1;
  EXPECT_THAT(answer(reply), HasSubstr("generation 2 failed 1 of its 1 connections"));
  EXPECT_EQ(destinations(4), "1111");
}

TEST_F(Swapping, DoesNotExcuseACanaryByWhatBefallsOlderConnections) {
  start({"tag_64"});
  auto& old = plugin("tag_64").serving().services();
  old.connections = 1000;
  const auto reply = begin_canary({25, 1ms});
  old.connections = 0;
  old.taken = old.errors = 5;
  auto& fresh = plugin("tag_64").candidate()->services();
  fresh.taken = fresh.errors = 2;
  EXPECT_THAT(answer(reply), HasSubstr("generation 2 failed 2 of its 2 connections"));
}

TEST_F(Swapping, JudgesTheWindowByWhatFollowsTheCanary) {
  yard.config.swap.window = 1h;
  yard.config.swap.health_interval = 1ms;
  start({"tag_64"});
  const auto reply = begin_canary({25, 1ms});
  auto& fresh = plugin("tag_64").candidate()->services();
  fresh.taken = 10'000;
  EXPECT_EQ(answer(reply), "");
  fresh.taken += 10;
  fresh.errors = 10;
  run_until(*context, [&] { return plugin("tag_64").serving().generation() == 1; });
  EXPECT_THAT(outcome("tag_64"), HasSubstr("failed 10 of its 10 connections"));
}

TEST_F(Swapping, CallsOffNothingButACanary) {
  yard.config.swap.window = 0ms;
  start({"one"});
  const auto reply = swaps->swap("one", yard.put("tag_64"));
  EXPECT_THAT(answer(swaps->call_off("one")), HasSubstr("the swap goes on"));
  EXPECT_EQ(answer(reply), "");
  EXPECT_THAT(answer(swaps->call_off("one")), HasSubstr("has no canary: "));
  EXPECT_EQ(plugin("one").serving().generation(), 2U);
}

TEST_F(Swapping, RefusesTheFlipOfWhatHasCeasedToFit) {
  start({"one", "two"});
  const auto first = swaps->swap("one", yard.put("tag_64")); // they take their steps in turn
  const auto second = swaps->swap("two", yard.put("tag_64_too"));
  EXPECT_EQ(answer(first), "");
  EXPECT_THAT(answer(second), HasSubstr("tag 64"));
  EXPECT_EQ(plugin("two").serving().generation(), 1U);
}

TEST_F(Swapping, KeepsAProviderThatACandidateIsAboutToUse) {
  start({"clock", "one"});
  const auto reply = swaps->swap("one", yard.put("alarm_well"));
  run_until(*context, [&] { return plugin("one").candidate() != nullptr; });
  EXPECT_THAT(answer(swaps->swap("clock", "")), HasSubstr("through others, to plugin one"));
  EXPECT_EQ(answer(reply), "");
}

TEST_F(Swapping, KeepsACanaryThatAStuckLoopMayLeadTo) {
  start({"tag_64"});
  static_cast<void>(begin_canary({25, 1h}));
  stuck = "loop 1 is stuck";
  EXPECT_EQ(answer(swaps->take_back("tag_64")), "");
  EXPECT_EQ(plugin("tag_64").retained(), 1U);
  EXPECT_EQ(destinations(4), "1111");
}

TEST_F(Swapping, TakesTheShareOfACanaryAwayWhenItsFlipFails) {
  start({"tag_64"});
  const auto reply = begin_canary({25, 1ms});
  stuck = "loop 1 is stuck";
  EXPECT_EQ(answer(reply), "plugin tag_64: cannot begin to serve: loop 1 is stuck");
  EXPECT_THAT(phases, testing::Contains("canary passed"));
  EXPECT_EQ(plugin("tag_64").retained(), 1U) << "the loop may still lead to it";
  EXPECT_EQ(destinations(4), "1111");
}

TEST_F(Swapping, WarnsOfWhatNobodyServesAfterwards) {
  start({"tag_64", "clock"});
  EXPECT_EQ(answer(swaps->swap("tag_64", "")), "");
  EXPECT_FALSE(last.contains("warnings"));

  const auto without = yard.put("one");
  for (const auto& [name, lost] :
       {std::pair{"tag_64", "tag 64, protocol test.tag_64"}, {"clock", "interface test.clock/1"}}) {
    const json::array warnings{
        "version 1.0.0 of plugin " + std::string{name} + " no longer serves " + lost};
    EXPECT_EQ(answer(swaps->plan(name, without)), "");
    EXPECT_EQ(last["warnings"], warnings);
    EXPECT_EQ(answer(swaps->swap(name, without)), "");
    EXPECT_EQ(last["warnings"], warnings);
  }
}

TEST_F(Swapping, ShowsItsPlanAndChangesNothing) {
  start({"clock", "alarm"});
  EXPECT_EQ(answer(swaps->plan("clock", "")), "");
  EXPECT_EQ(last.at("dependents").as_array().size(), 1U);
  EXPECT_THAT(json::serialize(last.at("registrations")), HasSubstr("of plugin alarm"));
  EXPECT_EQ(last.at("not_now").as_string(), "");
  EXPECT_EQ(last.at("connections").to_number<int>(), 0);
  EXPECT_THAT(
      answer(swaps->plan("clock", yard.put("one"))),
      HasSubstr(
          "clock: the new version does not provide test.clock/1, which plugin alarm requires"));
  EXPECT_EQ(plugin("clock").live(), 1U);
  EXPECT_EQ(plugin("clock").serving().generation(), 1U);
}

TEST_F(Swapping, KeepsAProviderWhoseUserIsNotRestartedYetWhenTheServerStops) {
  start({"alarm_restart", "clock"});
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  swaps->end();
  EXPECT_THAT(outcome("clock"), HasSubstr("committed"));
}

TEST_F(Swapping, ButNotOneWithWhichItsUserCannotBeRestarted) {
  start({"alarm_restart", "clock"});
  std::filesystem::remove(plugin("alarm_restart").serving().staged());
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  swaps->end();
  EXPECT_THAT(outcome("clock"), AllOf(HasSubstr("rolled back"), HasSubstr("is restarted with it")));
}

TEST_F(Swapping, WaitsAtTheStopForNoRestartThatDecidesNothing) {
  yard.config.swap.window = 1h;
  start({"alarm_restart", "clock", "one"});
  EXPECT_EQ(answer(swaps->swap("one", "")), "");
  EXPECT_EQ(answer(swaps->swap("clock", "")), "");
  EXPECT_EQ(answer(swaps->take_back("clock")), "");
  swaps->end([] { ADD_FAILURE() << "a step"; });
  EXPECT_THAT(outcome("alarm_restart"), HasSubstr("the server stops"));
}

TEST_F(Swapping, GivesUpWhatIsNotFlippedWhenTheServerStops) {
  start({"one"});
  const auto reply = swaps->swap("one", "");
  swaps->end();
  EXPECT_EQ(answer(reply), "plugin one: is not swapped: the server stops");
  EXPECT_EQ(answer(swaps->swap("one", "")), "plugin one: is not swapped: the server stops");
  EXPECT_EQ(answer(swaps->swap("two", "")), "no plugin is named 'two' in the configuration");
}

} // namespace
} // namespace switchyard::host
