#include <plugins/peering/imported.hpp>
#include <proto/consul/message.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace switchyard::peering {
namespace {

using hashicorp::consul::internal::peerstream::ExportedService;
using testing::IsEmpty;

/// As the catalog has it, with what it adds.
consul::CheckServiceNode
instance(const std::string& node, const std::string& id, const std::string& status) {
  consul::CheckServiceNode made;
  made.node.emplace().node = node;
  made.node->peer_name = "west";
  made.node->modify_index = 3;
  auto& service = made.service.emplace();
  service.id = id;
  service.service = "web";
  service.weights = consul::Weights{1, 1};
  service.peer_name = "west";
  service.modify_index = 4;
  auto& check = made.checks.emplace().emplace_back();
  check.node = node;
  check.check_id = id + ":overall-check";
  check.status = status;
  check.service_id = id;
  check.service_name = "web";
  check.service_tags.emplace();
  check.peer_name = "west";
  check.modify_index = 5;
  return made;
}

ExportedService message(const std::vector<consul::CheckServiceNode>& instances) {
  ExportedService made;
  for (const auto& each : instances)
    *made.add_nodes() = consul::message_of(each);
  return made;
}

TEST(PeeringImported, IsWrittenWhereItDiffers) {
  const auto first = instance("n1", "web1", "passing");
  const auto second = instance("n2", "web2", "passing");
  EXPECT_THAT(
      difference("west", {first, second}, message({second, first})).registrations, IsEmpty());

  const auto ill = instance("n1", "web1", "critical");
  const auto changed = difference("west", {first, second}, message({ill, second}));
  ASSERT_EQ(changed.registrations.size(), 1U);
  const auto& request = changed.registrations.front();
  EXPECT_EQ(request.node, "n1");
  EXPECT_EQ(request.peer_name, "west");
  EXPECT_EQ(request.service->peer_name, "west");
  EXPECT_EQ(request.checks->front().status, "critical");
  EXPECT_EQ(request.checks->front().peer_name, "west");
  EXPECT_THAT(changed.deregistrations, IsEmpty());
}

TEST(PeeringImported, GoesWhereThePeerHasItNoMore) {
  const auto first = instance("n1", "web1", "passing");
  const auto gone =
      difference("west", {first, instance("n2", "web2", "passing")}, message({first}));
  ASSERT_EQ(gone.deregistrations.size(), 1U);
  EXPECT_EQ(gone.deregistrations.front().node, "n2");
  EXPECT_EQ(gone.deregistrations.front().service_id, "web2");
  EXPECT_EQ(gone.deregistrations.front().peer_name, "west");

  auto unchecked = first;
  unchecked.checks = std::nullopt;
  const auto without = difference("west", {first}, message({unchecked}));
  EXPECT_EQ(without.registrations.size(), 1U);
  ASSERT_EQ(without.deregistrations.size(), 1U);
  EXPECT_EQ(without.deregistrations.front().check_id, "web1:overall-check");
  EXPECT_EQ(without.deregistrations.front().service_id, "");
}

TEST(PeeringImported, IsNoOtherForTheCaseOfItsNames) {
  const auto before = instance("N1", "Web1", "passing");
  const auto now = message({instance("n1", "web1", "passing")});
  EXPECT_THAT(difference("west", {before}, now).deregistrations, IsEmpty());
  EXPECT_EQ(problem_of(now, "WEB"), "");
}

TEST(PeeringImported, IsTakenWithoutAnInstanceThatIsTooLarge) {
  auto large = instance("n1", "web1", "passing");
  large.service->tags = std::vector{std::string(128 * 1024, 'x')};
  const auto changes = difference("west", {}, message({large, instance("n2", "web2", "passing")}));
  EXPECT_EQ(changes.too_large, 1U);
  ASSERT_EQ(changes.registrations.size(), 1U);
  EXPECT_EQ(changes.registrations.front().node, "n2");
}

TEST(PeeringImported, IsWrittenOnceHoweverOftenItIsTold) {
  const auto told =
      message({instance("n1", "web1", "passing"), instance("N1", "web1", "critical")});
  EXPECT_EQ(difference("west", {}, told).registrations.size(), 1U);
}

TEST(PeeringImported, ChangesANodeOnce) {
  auto first = instance("n1", "web1", "passing");
  auto second = instance("N1", "web2", "passing");
  for (auto* each : {&first, &second})
    each->checks->emplace_back().check_id = "of the node";
  const auto written = difference("west", {}, message({first, second})).registrations;
  ASSERT_EQ(written.size(), 2U);
  EXPECT_FALSE(written[0].skip_node_update);
  EXPECT_EQ(written[0].checks->size(), 2U);
  EXPECT_TRUE(written[1].skip_node_update);
  ASSERT_EQ(written[1].checks->size(), 1U);
  EXPECT_EQ(written[1].checks->front().service_id, "web2");
}

TEST(PeeringImported, IsRefusedWhereNoConsulWouldTellIt) {
  const auto with = [](auto change) {
    auto made = message({instance("n1", "web1", "passing")});
    change(*made.mutable_nodes(0));
    return problem_of(made, "web");
  };
  EXPECT_EQ(with([](auto&) {}), "");
  EXPECT_EQ(with([](auto& it) { it.mutable_node()->clear_node(); }), "an instance has no node");
  EXPECT_EQ(with([](auto& it) { it.mutable_service()->clear_id(); }), "an instance has no id");
  EXPECT_EQ(with([](auto& it) { it.mutable_checks(0)->clear_checkid(); }), "a check has no id");
  EXPECT_EQ(
      with([](auto& it) { it.mutable_service()->set_service("db"); }),
      "an instance is one of another service");
  EXPECT_EQ(with([](auto& it) { it.mutable_service()->set_kind("connect-proxy"); }), "");
  EXPECT_EQ(
      with([](auto& it) { it.mutable_service()->set_kind("x"); }),
      "an instance is of an unknown kind");
  EXPECT_EQ(
      with([](auto& it) { it.mutable_checks(0)->set_serviceid("db1"); }),
      "a check is one of another instance");
  EXPECT_EQ(
      with([](auto& it) {
        while (it.checks_size() < 9)
          it.add_checks()->set_checkid("more");
      }),
      "an instance has more than 8 checks");
}

} // namespace
} // namespace switchyard::peering
