#include <plugins/peering/exported.hpp>
#include <proto/consul/exported_services.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace switchyard::peering {
namespace {

using testing::ElementsAre;

consul::ExportedService service(std::string name, const std::vector<std::string>& peers) {
  consul::ExportedService made;
  made.name = std::move(name);
  made.consumers.emplace();
  for (const auto& peer : peers)
    made.consumers->emplace_back().peer = peer;
  return made;
}

std::vector<std::byte> entry(std::vector<consul::ExportedService> services) {
  consul::ExportedServices made;
  made.name = "default";
  made.services = std::move(services);
  std::vector<std::byte> bytes;
  consul::encode(made, bytes);
  return bytes;
}

consul::CheckServiceNode instance(const std::vector<std::pair<std::string, std::string>>& checks) {
  consul::CheckServiceNode made;
  made.node.emplace().node = "n1";
  made.node->modify_index = 7;
  auto& service = made.service.emplace();
  service.id = "web1";
  service.service = "web";
  service.modify_index = 8;
  service.connect.native = true;
  for (const auto& [id, status] : checks) {
    if (!made.checks) made.checks.emplace();
    auto& check = made.checks->emplace_back();
    check.check_id = id;
    check.status = status;
  }
  return made;
}

TEST(PeeringExported, IsWhatTheEntrySaysOfThePeer) {
  const auto bytes = entry(
      {service("web", {"east", "West"}),
       service("db", {"east"}),
       service("consul", {"west"}),
       service("", {"west"})});
  EXPECT_EQ(exported_to(bytes, "west"), (Exported{{"web"}, false}));
  EXPECT_EQ(exported_to(bytes, "east"), (Exported{{"db", "web"}, false}));
  EXPECT_EQ(exported_to(bytes, "north"), Exported{});
  EXPECT_EQ(exported_to({}, "west"), Exported{});
  EXPECT_EQ(exported_to(entry({service("*", {"west"})}), "west"), (Exported{{}, true}));
  EXPECT_THAT(consumers_of(bytes, "Web"), ElementsAre("east", "west"));
  EXPECT_THAT(consumers_of(entry({service("*", {"west", "West"})}), "web"), ElementsAre("west"));
  EXPECT_THAT(consumers_of(entry({service("*", {"west"})}), "consul"), ElementsAre());
}

TEST(PeeringExported, SumsUpTheChecksOfAnInstance) {
  const struct {
    std::vector<std::pair<std::string, std::string>> checks;
    std::string status;
  } cases[] = {
      {{{"a", "passing"}, {"b", "passing"}}, "passing"},
      {{{"a", "passing"}, {"b", "warning"}}, "warning"},
      {{{"a", "critical"}, {"b", "warning"}}, "critical"},
      {{{"a", "passing"}, {"_service_maintenance:web1", "critical"}}, "maintenance"},
      {{{"_node_maintenance", "critical"}, {"a", "passing"}}, "maintenance"},
      {{{"a", "unheard of"}}, "critical"},
  };

  for (const auto& [checks, status] : cases) {
    const auto message = exported({instance(checks)});
    ASSERT_EQ(message.nodes_size(), 1);
    ASSERT_EQ(message.nodes(0).checks_size(), 1);
    const auto& check = message.nodes(0).checks(0);
    EXPECT_EQ(check.status(), status);
    EXPECT_EQ(check.checkid(), "web1:overall-check");
    EXPECT_EQ(check.node(), "n1");
  }
  EXPECT_EQ(exported({instance({})}).nodes(0).checks_size(), 0);
}

TEST(PeeringExported, LeavesOutWhatIsNobodyElses) {
  auto proxy = instance({});
  proxy.service->kind = "connect-proxy";
  auto sidecar = instance({});
  sidecar.service->service = "web-sidecar-proxy";
  const auto message = exported({proxy, instance({}), sidecar});
  ASSERT_EQ(message.nodes_size(), 1);
  EXPECT_FALSE(message.nodes(0).service().has_connect());
  EXPECT_FALSE(message.nodes(0).service().has_raftindex());
  EXPECT_FALSE(message.nodes(0).node().has_raftindex());
}

TEST(PeeringExports, AreChangedForOnePeerAlone) {
  using Services = std::vector<consul::ExportedService>;
  const Services before{
      service("web", {"west", "east"}), service("db", {"West"}), service("*", {"all"})};

  const struct {
    ExportChange change;
    Services after;
    const char* refusal = "";
  } kCases[] = {
      {{"west", {"web", "db"}}, before},
      {{"east", {"db", "api", "api"}},
       {before[0], service("db", {"West", "east"}), before[2], service("api", {"east"})}},
      {{"west", {"WEB", "db", "db"}, false}, {service("web", {"east"}), before[2]}},
      {{"all", {"web", "*"}, false}, {}, "web is not exported to all"},
      {{"all", {"*"}, false}, {before[0], before[1]}},
      {{"east", {"db"}, false}, {}, "db is not exported to east"},
      {{"all", {"web"}, false}, {}, "'*' exports every service to all"},
      {{"west", {"Consul"}}, {}, "the service consul is"},
  };

  for (const auto& [change, after, refusal] : kCases) {
    SCOPED_TRACE(change.peer + " " + change.services.front());
    consul::ExportedServices changed;
    changed.services = before;
    const auto said = change_exports(changed, change);
    EXPECT_THAT(said, testing::StartsWith(refusal));
    EXPECT_EQ(said.empty(), !after.empty());
    EXPECT_TRUE(!said.empty() || changed.services == after);
  }
}

} // namespace
} // namespace switchyard::peering
