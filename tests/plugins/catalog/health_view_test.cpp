#include "store.hpp"

#include <plugins/catalog/grpc/health_view.hpp>
#include <plugins/catalog/state/checks.hpp>
#include <plugins/catalog/state/registration.hpp>

#include <gtest/gtest.h>

namespace switchyard::catalog {
namespace {

/// Instances of a service called web on a node called n1, each change at the next index from 1 on.
class HealthViewTest : public testing::Test {
protected:
  void put(const std::string& id, std::int64_t port = 80, const std::string& name = "web") {
    consul::RegisterRequest request;
    request.node = "n1";
    auto& service = request.service.emplace();
    service.id = id;
    service.service = name;
    service.port = port;
    store.apply(++index, [&](auto& t) { register_all(t, index, request, kUndelayed); });
  }

  /// The one check there is, now of that instance; of the node without one.
  void check(const std::string& id) {
    consul::RegisterRequest request;
    request.node = "n1";
    auto& check = request.check.emplace();
    check.node = "n1";
    check.check_id = "c";
    check.service_id = id;
    store.apply(++index, [&](auto& t) { register_all(t, index, request, kUndelayed); });
  }

  void drop(const std::string& id) {
    store.apply(++index, [&](auto& t) { deregister_service(t, index, "n1", id, kUndelayed); });
  }

  /// Each event as "index what", instances by id.
  std::vector<std::string> advance(HealthView& view) {
    const auto health = view.read({store->snapshot(), [] { return true; }});
    std::vector<std::string> told;
    for (const auto& event : view.advance(health)) {
      auto text = std::to_string(event.index());
      if (event.newsnapshottofollow()) text += " new";
      if (event.endofsnapshot()) text += " end";
      if (event.has_servicehealth()) text += say(event);
      for (const auto& each : event.eventbatch().events())
        text += say(each);
      told.push_back(text);
    }
    EXPECT_NE(health.interest, Interest{});
    return told;
  }

  static std::string say(const subscribe::Event& event) {
    const auto& health = event.servicehealth();
    return (health.op() == subscribe::Register ? " +" : " -") +
           health.checkservicenode().service().id();
  }

  using Told = std::vector<std::string>;

  TemporaryStore store;
  std::uint64_t index = 0;
};

TEST_F(HealthViewTest, BeginsWithASnapshot) {
  HealthView nothing{"web", "", false, 0};
  EXPECT_EQ(advance(nothing), (Told{"1 end"}));
  put("a");
  put("b");
  put("other", 80, "db");
  HealthView view{"WEB", "", false, 0};
  EXPECT_EQ(advance(view), (Told{"2 +a", "2 +b", "2 end"}));
  EXPECT_EQ(advance(view), Told{});
  EXPECT_EQ(advance(nothing), (Told{"2 +a +b"}));
}

TEST_F(HealthViewTest, TellsWhatHasChangedSinceTheLastEvent) {
  put("a");
  put("b");
  put("c");
  HealthView view{"web", "", false, 0};
  advance(view);
  put("a", 81);
  EXPECT_EQ(advance(view), (Told{"4 +a"}));
  put("other", 80, "db");
  EXPECT_EQ(advance(view), Told{});
  put("b", 81);
  drop("c");
  put("d");
  drop("d");
  EXPECT_EQ(advance(view), (Told{"9 +b -c"}));
  drop("a");
  drop("b");
  EXPECT_EQ(advance(view), (Told{"11 -a -b"}));
}

TEST_F(HealthViewTest, GoesOnWhereTheSubscriberWas) {
  put("a");
  put("other", 80, "db");
  HealthView same{"web", "", false, 1};
  EXPECT_EQ(advance(same), Told{});
  put("b");
  EXPECT_EQ(advance(same), (Told{"3 +b"}));
  HealthView old{"web", "", false, 1};
  EXPECT_EQ(advance(old), (Told{"0 new", "3 +a", "3 +b", "3 end"}));
}

TEST_F(HealthViewTest, KnowsOfAnInstanceThatTookAnotherNameMeanwhile) {
  put("a");
  put("b");
  put("a", 80, "db");
  HealthView back{"web", "", false, 2};
  EXPECT_EQ(advance(back), (Told{"0 new", "3 +b", "3 end"}));
}

TEST_F(HealthViewTest, KnowsOfACheckThatHasGoneToAnotherInstance) {
  put("a");
  put("other", 80, "db");
  for (const auto* before : {"a", ""}) {
    check(before);
    HealthView view{"web", "", false, 0};
    advance(view);
    check("other");
    EXPECT_EQ(advance(view), (Told{std::to_string(index) + " +a"})) << before;
  }
}

TEST_F(HealthViewTest, KnowsOfACheckThatGoesUnderTheNameBefore) {
  put("a", 80, "db");
  check("a");
  put("a");
  HealthView view{"web", "", false, 0};
  advance(view);
  store.apply(++index, [&](auto& t) { checks::erase(t, index, "n1", "c", kUndelayed); });
  EXPECT_EQ(advance(view), (Told{"4 +a"}));
}

TEST_F(HealthViewTest, KnowsOfACheckThatHasLeftAProxy) {
  consul::RegisterRequest request;
  request.node = "n1";
  auto& proxy = request.service.emplace();
  proxy.id = proxy.service = "sidecar";
  proxy.kind = "connect-proxy";
  proxy.proxy.destination_service_name = "web";
  store.apply(++index, [&](auto& t) { register_all(t, index, request, kUndelayed); });
  put("other", 80, "db");
  check("sidecar");
  HealthView view{"web", "", true, 0};
  advance(view);
  check("other");
  put("later", 80, "db"); // the event has the index of what is watched, not that of the state
  EXPECT_EQ(advance(view), (Told{"4 +sidecar"}));
}

TEST_F(HealthViewTest, AsksTheSameAsWhoReadsTheSame) {
  const auto question = HealthView{"web", "east", false, 1}.question();
  EXPECT_EQ((HealthView{"web", "east", false, 2}.question()), question);
  EXPECT_NE((HealthView{"db", "east", false, 1}.question()), question);
  EXPECT_NE((HealthView{"web", "west", false, 1}.question()), question);
  EXPECT_NE((HealthView{"web", "east", true, 1}.question()), question);
  EXPECT_NE((HealthView{"eastweb", "", false, 1}.question()), question);
}

/// Its index is that of the proxies that are left, and says nothing of one that has gone.
TEST_F(HealthViewTest, BeginsAnewForConnect) {
  HealthView view{"web", "", true, 1};
  EXPECT_EQ(advance(view), (Told{"0 new", "1 end"}));
  EXPECT_EQ(advance(view), Told{});
}

} // namespace
} // namespace switchyard::catalog
