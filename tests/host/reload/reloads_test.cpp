// Real plugins of a file that changes; what loops and listeners would do is left out.
#include <host/config/parse.hpp>
#include <host/file/file_descriptor.hpp>
#include <host/plugin/plugin_set.hpp>
#include <host/plugin/source.hpp>
#include <host/reload/reloads.hpp>
#include <host/swap/admission.hpp>
#include <host/swap/swap_records.hpp>
#include <host/swap/swaps.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/inotify.h>
#include <tests/host/broken_plugins/yard.hpp>
#include <tests/host/swap/lease_holder.hpp>
#include <tests/host/swap/run_until.hpp>
#include <tests/host/swap/stubborn_call.hpp>

#include <functional>
#include <thread>

namespace switchyard::host {
namespace {

namespace net = boost::asio;
using namespace std::chrono_literals;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// Whether a plugin's table pins its bytes, which is another table of the same plugin.
enum class Pin : bool { No, Yes };

/// A plugin of the file.
struct Said {
  const char* name;
  const char* fixture;
  Pin pin = Pin::No;
};

class Reloading : public testing::Test {
protected:
  void write(const std::vector<Said>& plugins, const std::string& more = {}) const {
    auto text = "[host]\ndata_dir = \"" + yard.data_dir().string() + "\"\nplugin_dir = \"" +
                yard.plugin_dir().string() +
                "\"\non_plugin_failure = \"continue\"\n"
                "[[listener]]\nname = \"server\"\naddress = \"127.0.0.1:0\"\n";
    for (const auto& [name, fixture, pin] : plugins) {
      const auto library = yard.plugin_dir() / (std::string{fixture} + ".so");
      if (!std::filesystem::exists(library)) yard.put(fixture);
      text += std::string{"[plugin."} + name + "]\nlibrary = \"" + fixture + ".so\"\n";
      if (pin == Pin::Yes) text += "sha256 = \"" + *sha256_of(library) + "\"\n";
    }
    write_file(file, text + more);
  }

  void start(const std::vector<Said>& plugins) {
    write(plugins);
    yard.config = *load(file);
    set.emplace(yard.config, yard.services, LoopServices{});
    static_cast<void>(set->start());
    const SwapSurroundings around{
        context,
        yard.config,
        *set,
        yard.services,
        records,
        [] {},
        [] { return std::nullopt; },
        [this] { return stuck; }};
    swaps.emplace(around);
    reloads.emplace(ReloadSurroundings{
        around,
        *swaps,
        [](const Config&, const RouteTable&, std::vector<std::string>&) {
          return std::vector<std::string>{};
        },
        [this](const Config&, const RouteTable&)
            -> boost::system::result<ReloadSurroundings::Follow, std::vector<std::string>> {
          before_flip();
          if (!cannot_bind.empty()) return std::vector{cannot_bind};
          return ReloadSurroundings::Follow{[this] { return stuck; }};
        },
        [this](ReloadEnd, const std::string& line) { said.push_back(line); }});
  }

  /// The sentence of a refusal, or "".
  std::string reload(Swapped swapped = Swapped::Ask, bool dry_run = false) {
    const auto reply = reloads->reload(swapped, dry_run);
    run_until(*context, [&] { return reply.ended(); });
    answer = reply.fetch().back();
    return answer.contains("error") ? std::string{answer.at("error").as_string()} : std::string{};
  }

  [[nodiscard]] Generations& plugin(std::string_view name) const { return *set->find(name); }

  [[nodiscard]] std::uint32_t generation(std::string_view name) const {
    return plugin(name).serving().generation();
  }

  Yard yard{0ms};
  const std::string file = yard.plugin_dir() / "plugins.toml";
  const std::shared_ptr<net::io_context> context = std::make_shared<net::io_context>(1);
  SwapRecords records = *SwapRecords::open(yard.data_dir());
  std::optional<PluginSet> set;
  std::optional<Swaps> swaps;
  std::optional<Reloads> reloads;
  std::function<void()> before_flip = [] {};
  boost::json::object answer;
  std::vector<std::string> said;
  std::string cannot_bind;
  std::optional<std::string> stuck;
};

TEST_F(Reloading, TriesAPluginWhoseCodeStaysOnlySoOften) {
  start({{"one", "one"}});
  write({{"one", "one"}, {"new", "fail_with_thread"}});
  for (std::size_t tries = 0; tries < kRetainedMax; ++tries)
    ASSERT_THAT(reload(), HasSubstr("no peer answers"));
  EXPECT_THAT(reload(), HasSubstr("has left the code of 16 generations in memory"));
}

TEST_F(Reloading, LeadsNoCallToAPluginThatDidNotServeBeforeTheFlip) {
  const auto bindings = [](char count) {
    return HasSubstr(std::string{"\nswitchyard_clock_bindings "} + count);
  };
  start({{"clock", "clock"}, {"broken", "fail_in_init"}});
  for (const auto* name : {"broken", "new"}) {
    write({{"clock", "clock"}, {name, "alarm_well"}});
    before_flip = [&] { EXPECT_THAT(yard.services.metrics.text(), bindings('0')) << name; };
    EXPECT_EQ(reload(), "");
    EXPECT_THAT(yard.services.metrics.text(), bindings('1')) << name;

    write({{"clock", "clock"}});
    before_flip = [] {};
    EXPECT_EQ(reload(), "");
    run_until(*context, [&] { return set->parting().empty(); });
  }
}

TEST_F(Reloading, BeginsAnewOnlyWhenTheNewPluginsThatWereCalledHaveGone) {
  start({{"clock", "clock"}, {"unasked", "one"}});
  std::filesystem::rename(yard.put("alarm"), yard.plugin_dir() / "one.so"); // which is not well
  int ended = 0;
  StubbornCall call{yard.services.journal, SY_END_LASTING, [&] { ++ended; }};
  call.cannot_exchange();
  write({{"clock", "clock"}, {"new", "alarm_well"}, {"unasked", "one"}});
  before_flip = [&] { EXPECT_TRUE(ended == 1 && set->parting().empty()); };
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(generation("unasked"), 1U);

  write({{"clock", "clock"}});
  EXPECT_EQ(reload(), "");
  run_until(*context, [&] { return set->parting().empty(); });
}

TEST_F(Reloading, DrainsANewPluginThatIsCalledWhenItFails) {
  start({{"clock", "clock"}});
  yard.config.limits.drain_timeout = 10ms;
  StubbornCall call{yard.services.journal, SY_END_LASTING, [] {}};
  call.cannot_exchange();
  cannot_bind = "the port is taken";
  for (const auto& [fixture, why] :
       {std::pair{"alarm_well", "the port is taken"}, {"alarm", "health() failed"}}) {
    write({{"clock", "clock"}, {"alarm", fixture}});
    EXPECT_THAT(reload(), testing::HasSubstr(why));
    ASSERT_EQ(set->parting().size(), 1U);
    EXPECT_EQ(set->parting().front()->serving().state(), PluginState::Draining);
    run_until(*context, [&] { return set->parting().empty(); });
  }
}

TEST_F(Reloading, ThatFailsStopsConsumersBeforeTheirProviders) {
  start({{"one", "one"}});
  write({{"one", "one"}, {"alarm", "alarm_well"}, {"clock", "clock"}});
  cannot_bind = "the port is taken";
  EXPECT_EQ(reload(), cannot_bind);
  auto unloaded = yard.log();
  std::erase_if(unloaded, [](const auto& line) { return line.find(" unloaded") == line.npos; });
  EXPECT_THAT(unloaded, ElementsAre(HasSubstr("alarm"), HasSubstr("clock")));
}

TEST_F(Reloading, IsNotKeptBackByAUserThatHasLostItsProvider) {
  start({{"clock", "clock"}, {"alarm", "alarm_well"}});
  plugin("clock").serving().fail(refuse(RefusalCode::NotReloaded, "clock", {"it is lost"}));
  set->reroute();
  EXPECT_EQ(reload(), "");
  EXPECT_THAT(said, Contains(HasSubstr("plugin clock does not serve")));

  write({{"clock", "clock"}, {"alarm", "alarm_well", Pin::Yes}}); // which could not start
  EXPECT_THAT(reload(), HasSubstr("requires test.clock/1 of plugin clock, which does not serve"));
  write({{"alarm", "alarm_well"}, {"one", "one"}}); // nor could the next server
  EXPECT_THAT(reload(), HasSubstr("requires test.clock/1, which no plugin in"));
}

TEST_F(Reloading, HoldsWhatComesToTheLimitsThatComeWithIt) {
  start({{"one", "one"}});
  write({{"one", "one"}, {"new", "hang_in_check"}}, "[limits]\nprobe_timeout = \"321ms\"\n");
  EXPECT_THAT(reload(), AllOf(HasSubstr("hung its trial process"), HasSubstr("for 321 ms")));
}

TEST_F(Reloading, WarnsOfWhatANewVersionLacks) {
  start({{"a", "tag_64"}});
  write({{"a", "tag_64_too"}, {"b", "clock"}});
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(
      said.front(),
      "reloaded, but version 1.0.0 of plugin a no longer serves protocol test.tag_64");
}

TEST_F(Reloading, DoesWithUsersOfAProviderWhatTheirManifestsSay) {
  start({{"clock", "clock"}, {"again", "alarm_restart"}, {"first", "alarm_drain_first"}});
  write({{"clock", "clock", Pin::Yes}, {"again", "alarm_restart"}, {"first", "alarm_drain_first"}});
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(generation("clock"), 2U);
  run_until(*context, [&] { return generation("again") == 2; });
  EXPECT_EQ(generation("first"), 1U);
  EXPECT_TRUE(plugin("first").serving().health()) << "it reaches its clock again";
}

TEST_F(Reloading, TakesAnInterfaceAwayWithTheFlipAndRestartsItsUsers) {
  start({{"clock", "clock_drains_in_abort"}, {"user", "alarm_optional_restart"}});
  auto* handle = yard.services.interfaces.open(this, "test", "test.clock/1");
  write({{"clock", "one"}, {"user", "alarm_optional_restart"}});
  EXPECT_EQ(reload(), "");
  sy_lease lease{};
  EXPECT_EQ(Interfaces::acquire(handle, &lease), SY_REVOKED) << "the one that has it drains";
  Interfaces::release(&lease);
  run_until(*context, [&] { return generation("user") == 2; });
}

TEST_F(Reloading, LeavesAnInterfaceToThePluginThatItHasMovedTo) {
  start({{"from", "clock"}, {"to", "one"}, {"user", "alarm_well"}});
  write({{"from", "one"}, {"to", "clock_too"}, {"user", "alarm_well"}});
  EXPECT_EQ(reload(), "");
  EXPECT_TRUE(plugin("user").serving().health());
}

TEST_F(Reloading, WaitsForAUserThatComesWithItAndWantsToLetGoFirst) {
  start({{"clock", "clock"}});
  write({{"clock", "clock", Pin::Yes}, {"first", "alarm_drain_first"}});
  std::jthread user;
  before_flip = [&] {
    auto* handle = yard.services.interfaces.open(
        &set->joining().at(0)->serving().services(), "first", "test.clock/1");
    user = hold_until_kept_away(handle);
  };
  EXPECT_EQ(reload(), "");
}

TEST_F(Reloading, RefusesByNameWhatASwapWould) {
  start({{"clock", "clock"}, {"user", "alarm_pin"}});
  write({{"clock", "clock", Pin::Yes}, {"user", "alarm_pin"}});
  EXPECT_THAT(
      reload(), AllOf(HasSubstr(file + ":8: plugin clock: "), HasSubstr("to plugin user, which")));
  EXPECT_EQ(generation("clock"), 1U);
}

TEST_F(Reloading, ThatFailsLeadsBackFromAProviderOfAnotherName) {
  start({{"clock", "clock"}, {"user", "alarm_well"}});
  write({{"watch", "clock_too"}, {"user", "alarm_well"}});
  cannot_bind = "the address is taken";
  EXPECT_EQ(reload(), cannot_bind);
  EXPECT_TRUE(plugin("user").serving().health()) << "it reaches its clock";
}

TEST_F(Reloading, KeepsAProviderThatIsPinnedOrIsAboutToBe) {
  start({{"clock", "clock"}, {"user", "alarm_well"}});
  write({{"clock", "clock", Pin::Yes}, {"user", "alarm_well"}, {"pins", "alarm_pin"}});
  EXPECT_THAT(reload(), HasSubstr("to plugin pins, which wants it pinned and would start"));
  EXPECT_TRUE(plugin("user").serving().health());
  write({{"clock", "clock"}, {"user", "alarm_well"}, {"pins", "alarm_pin"}});
  EXPECT_EQ(reload(), "");
  write({{"watch", "clock_too"}, {"user", "alarm_well"}, {"pins", "alarm_pin"}});
  EXPECT_THAT(reload(), HasSubstr("to plugin pins, which wants it pinned: take that one out"));
}

TEST_F(Reloading, AndOneWhoseRestartedUserIsAboutToBe) {
  start({{"clock", "clock"}, {"bell", "bell"}});
  write({{"clock", "clock", Pin::Yes}, {"bell", "bell"}, {"ear", "ear_pin"}});
  EXPECT_THAT(reload(), HasSubstr("plugin clock: would restart plugin bell, whose test.bell/1"));
}

TEST_F(Reloading, AlsoWhenThatUserComesWithIt) {
  start({{"clock", "clock"}});
  write({{"clock", "clock_too"}, {"bell", "bell"}, {"ear", "ear_pin"}});
  ASSERT_THAT(reload(), HasSubstr("plugin ear pins from this reload on"));
  write({{"clock", "clock_too"}});
  EXPECT_EQ(reload(), "") << "as it was advised";
  write({{"clock", "clock_too"}, {"bell", "bell"}, {"ear", "ear_pin"}});
  EXPECT_EQ(reload(), "");
}

TEST_F(Reloading, AlsoWhenThatUserBringsWhatIsPinned) {
  start({{"clock", "clock"}, {"bell", "alarm_restart"}});
  write({{"clock", "clock_too"}, {"bell", "bell"}, {"ear", "ear_pin"}});
  EXPECT_THAT(reload(Swapped::Ask, true), HasSubstr("plugin ear pins from this reload on"));
}

TEST_F(Reloading, AlsoWhenOnlyItsNewVersionProvidesWhatThatUses) {
  start({{"clock", "one"}, {"bell", "bell_optional"}, {"ear", "ear_pin"}});
  write({{"clock", "clock"}, {"bell", "bell_optional"}, {"ear", "ear_pin"}});
  EXPECT_THAT(reload(), HasSubstr("restarted with it: plugin bell: "));
}

TEST_F(Reloading, ButNotForAUserThatIsRemoved) {
  start({{"clock", "clock"}, {"bell", "bell"}, {"ear", "ear_pin"}});
  write({{"clock", "clock_too"}});
  EXPECT_EQ(reload(), "");
}

TEST_F(Reloading, KeepsNoOtherUpgradeBackForAUserThatCannotBeRestarted) {
  start({{"clock", "clock"}, {"bell", "bell"}, {"ear", "ear_pin"}, {"other", "tag_64"}});
  std::filesystem::rename(yard.put("clock_too"), yard.plugin_dir() / "clock.so");
  std::filesystem::rename(yard.put("tag_64_too"), yard.plugin_dir() / "tag_64.so");
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(generation("clock"), 1U);
  EXPECT_GT(generation("other"), 1U);
}

TEST_F(Reloading, CountsTheRestartOfAUserThatChangesTooWhateverTheOrder) {
  start({{"clock", "clock"}, {"user", "alarm_restart"}});
  const Said clock{"clock", "clock_too"};
  const Said user{"user", "alarm_restart", Pin::Yes};
  for (const auto& order : {std::vector{user, clock}, std::vector{clock, user}}) {
    write(order, "[swap]\ngenerations = 2\n");
    EXPECT_THAT(reload(), HasSubstr("plugin user, which changes too, and swap.generations of 2"));
  }
  write({clock, user}, "[swap]\ngenerations = 3\n");
  EXPECT_EQ(reload(), "");
}

TEST_F(Reloading, AndThatOfTheProviderWhenItComesToUseItsUser) {
  start({{"turns", "clock"}, {"bell", "bell_optional"}});
  const std::vector<Said> next{{"turns", "ear_restart"}, {"bell", "bell_optional"}};
  write(next, "[swap]\ngenerations = 2\n");
  ASSERT_THAT(reload(), HasSubstr("plugin turns, which changes too, and swap.generations of 2"));
  write(next);
  EXPECT_EQ(reload(), "");
  const auto reloaded = generation("turns");
  run_until(*context, [&] { return generation("turns") > reloaded; });
}

TEST_F(Reloading, KeepsOneWhoseFileAloneIsAnotherForAUserThatIsAboutToPinIt) {
  start({{"clock", "clock"}});
  std::filesystem::rename(yard.put("clock_too"), yard.plugin_dir() / "clock.so");
  write({{"clock", "clock"}, {"pins", "alarm_pin"}});
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(generation("clock"), 1U);
  EXPECT_TRUE(plugin("pins").serving().health());
}

TEST_F(Reloading, PutsNoProviderOfAnotherNameUnderAUserThatHasRulesForASwap) {
  start({{"clock", "clock"}, {"again", "alarm_restart"}, {"first", "alarm_drain_first"}});
  write({{"watch", "clock_too"}, {"again", "alarm_restart"}});
  EXPECT_THAT(reload(), HasSubstr("to plugin again, whose on_swap"));
  write({{"watch", "clock_too"}, {"first", "alarm_drain_first"}});
  EXPECT_THAT(reload(), HasSubstr("to plugin first, whose on_swap"));
  write({{"watch", "clock_too"}});
  EXPECT_EQ(reload(), "");
}

TEST_F(Reloading, NorUnderOneThatComesWithIt) {
  start({{"from", "clock"}, {"to", "one"}});
  for (const auto* user : {"alarm_pin", "alarm_drain_first"}) {
    write({{"to", "clock_too"}, {"user", user}});
    EXPECT_THAT(reload(), HasSubstr("to plugin user, whose on_swap")) << user;
  }
  write({{"watch", "clock_too"}, {"user", "alarm_pin"}});
  EXPECT_EQ(reload(), "") << "that starts with the new one";
}

TEST_F(Reloading, NorUnderOneThatHasToStartBeforeItsNewProvider) {
  start({{"clock", "clock"}});
  write({{"watch", "clock_with_bell"}, {"user", "bell_optional_pin"}});
  EXPECT_THAT(reload(), HasSubstr("to plugin user, whose on_swap"));
}

TEST_F(Reloading, PromisesNoRestartForWhatAFailedVersionHasProvided) {
  start({{"clock", "clock"}, {"user", "alarm_optional_restart"}});
  plugin("clock").serving().fail(refuse(RefusalCode::NotReloaded, "clock", {"it is lost"}));
  set->reroute();
  write({{"clock", "one"}, {"user", "alarm_optional_restart"}});
  EXPECT_EQ(reload(), "");
  EXPECT_THAT(serialize(answer), testing::Not(HasSubstr("restarted")));
}

TEST_F(Reloading, SaysWhoIsRestartedWithAProvider) {
  start({{"clock", "clock"}, {"user", "alarm_restart"}});
  write({{"clock", "clock_too"}, {"user", "alarm_restart"}});
  EXPECT_EQ(reload(Swapped::Ask, true), "");
  EXPECT_THAT(serialize(answer), HasSubstr(R"("name":"user","change":"restarted")"));
}

TEST_F(Reloading, ForeseesThatAProviderWouldDropWhatIsRegistered) {
  start({{"clock", "clock"}, {"user", "alarm_well"}});
  write({{"clock", "clock_no_registrar"}, {"user", "alarm_well"}});
  EXPECT_THAT(reload(Swapped::Ask, true), HasSubstr("does not say \"registrar\""));
}

TEST_F(Reloading, LeadsNoMoreCallsToARegistrantThatIsRemovedWhileItDrains) {
  start({{"clock", "clock"}, {"user", "alarm_drains_in_abort"}});
  EXPECT_THAT(yard.services.metrics.text(), HasSubstr("\nswitchyard_clock_bindings 1"));
  const auto& user = plugin("user").serving();
  write({{"clock", "clock"}});
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(user.state(), PluginState::Draining);
  EXPECT_THAT(yard.services.metrics.text(), HasSubstr("\nswitchyard_clock_bindings 0"));
}

TEST_F(Reloading, StopsNoProviderBeforeAUserThatIsRemovedAndStillDrains) {
  start({{"clock", "clock"}, {"user", "alarm_drains_in_abort"}});
  write({{"clock", "clock"}});
  EXPECT_EQ(reload(), "");
  set->stop();
  auto unloaded = yard.log();
  std::erase_if(unloaded, [](const auto& line) { return line.find(" unloaded") == line.npos; });
  EXPECT_THAT(unloaded, ElementsAre(HasSubstr("user"), HasSubstr("clock")));
}

TEST_F(Reloading, LeavesEverythingWhenAnAddressIsTaken) {
  start({{"clock", "clock"}, {"user", "alarm_well"}, {"broken", "fail_in_init"}});
  EXPECT_EQ(plugin("broken").serving().state(), PluginState::Failed);
  write({{"clock", "clock", Pin::Yes}, {"user", "alarm_well", Pin::Yes}, {"broken", "one"}});
  cannot_bind = "the address is taken";
  EXPECT_EQ(reload(), cannot_bind);
  EXPECT_EQ(generation("clock"), 1U);
  EXPECT_EQ(generation("user"), 1U);
  EXPECT_TRUE(plugin("user").serving().health()) << "its clock is there";
  EXPECT_EQ(plugin("broken").serving().state(), PluginState::Failed);
  EXPECT_THAT(said, ElementsAre("not reloaded, everything stays as it was: " + cannot_bind));

  cannot_bind.clear();
  EXPECT_EQ(reload(), "");
  EXPECT_GT(generation("clock"), 1U);
  EXPECT_TRUE(plugin("user").serving().health());
  EXPECT_EQ(plugin("broken").serving().state(), PluginState::Serving);
  run_until(*context, [&] {
    return plugin("clock").leaving().empty() && plugin("user").leaving().empty();
  });
}

// A process that ends between two writes would leave one plugin new and the other old.
TEST_F(Reloading, TellsTheNextStartOfAllNewVersionsInOneWrite) {
  start({{"first", "one"}, {"second", "clock"}});
  write({{"first", "tag_64"}, {"second", "clock_too"}});
  const FileDescriptor watch{::inotify_init1(IN_NONBLOCK)};
  before_flip = [&] { ::inotify_add_watch(watch.get(), yard.data_dir().c_str(), IN_MOVE); };
  EXPECT_EQ(reload(), "");
  std::string events(4096, '\0');
  EXPECT_GT(::read(watch.get(), events.data(), events.size()), 0);
  const std::string_view name{"swapped.json", sizeof "swapped.json"};
  EXPECT_NE(events.find(name), events.npos);
  EXPECT_EQ(events.find(name), events.rfind(name));
}

TEST_F(Reloading, GoesThroughWithAStuckLoopAndSaysSo) {
  start({{"one", "one"}});
  write({{"one", "one", Pin::Yes}});
  stuck = "loop 0 is stuck";
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(generation("one"), 2U);
  EXPECT_THAT(said, Contains("reloaded, but loop 0 is stuck"));
}

TEST_F(Reloading, UnlessAUserWouldHaveToBeRestarted) {
  start({{"clock", "clock"}, {"user", "alarm_restart"}});
  stuck = "loop 1 is stuck";
  write({{"clock", "clock_too"}, {"user", "alarm_restart"}});
  EXPECT_THAT(reload(), HasSubstr("with it: plugin user: is not swapped, for loop 1 is stuck"));
}

TEST_F(Reloading, AndSwapsWaitForEachOther) {
  start({{"one", "one"}});
  write({{"one", "one", Pin::Yes}});
  const auto first = reloads->reload(Swapped::Ask, false);
  EXPECT_TRUE(reloads->under_way());
  EXPECT_THAT(reload(), HasSubstr("another reload is under way"));
  EXPECT_THAT(
      std::string{swaps->swap("one", "").fetch().back().at("error").as_string()},
      HasSubstr("a reload of the configuration is under way"));
  run_until(*context, [&] { return first.ended(); });
  EXPECT_FALSE(reloads->under_way());

  const auto swap = swaps->swap("one", "");
  EXPECT_THAT(reload(), HasSubstr("plugin one is being swapped: reload once that has ended"));
  run_until(*context, [&] { return swap.ended(); });
}

TEST_F(Reloading, IsGivenUpWhenTheServerStops) {
  start({{"one", "one"}});
  write({{"one", "one", Pin::Yes}, {"two", "two"}});
  const auto reply = reloads->reload(Swapped::Ask, false);
  run_until(*context, [&] { return plugin("one").candidate() != nullptr; });
  reloads->end();
  EXPECT_EQ(reply.fetch().back().at("error"), "the server stops");
  EXPECT_EQ(plugin("one").candidate(), nullptr);
  EXPECT_EQ(reload(), "the server stops");
}

TEST_F(Reloading, ForgetsPluginsThatAreNoMore) {
  start({{"one", "one"}, {"two", "two"}});
  write({{"two", "two"}});
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(set->find("one"), nullptr);
  run_until(*context, [&] { return set->parting().empty(); });
  EXPECT_THAT(set->dispatch()->plugins, ElementsAre(&plugin("two").serving()));

  write({{"two", "two"}, {"one", "one"}});
  EXPECT_EQ(reload(), "");
  EXPECT_EQ(plugin("one").serving().state(), PluginState::Serving);
}

} // namespace
} // namespace switchyard::host
