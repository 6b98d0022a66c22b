#include <proto/consul/discovery_chain.hpp>

#include <gtest/gtest.h>

#include <map>

namespace switchyard::consul {
namespace {

template <class Entry>
using Named = std::map<std::string, Entry, std::less<>>;

template <class Entry>
auto in(const Named<Entry>& entries) {
  return [&entries](std::string_view name) {
    const auto found = entries.find(name);
    return found == entries.end() ? nullptr : &found->second;
  };
}

/// Entries by name, as a chain asks for them. What Consul says of whole entries is in
/// tests/interop/dialogues/chain_entries.py.
class DiscoveryChain : public testing::Test {
protected:
  void split(const std::string& name, const std::vector<std::string>& services) {
    auto& splitter = splitters[name];
    splitter.name = name;
    splitter.splits.emplace();
    for (const auto& service : services)
      splitter.splits->push_back({1, service, {}, {}});
  }

  Named<ServiceRouter> routers;
  Named<ServiceSplitter> splitters;
  Named<ServiceResolver> resolvers;
  Named<ServiceDefaults> defaults;
  ChainEntries entries{in(routers), in(splitters), in(resolvers), in(defaults), "http"};
};

TEST_F(DiscoveryChain, HasTheProtocolOfItsServices) {
  EXPECT_EQ(follow_chain(entries, "web").protocol, "http");
  defaults["web"].protocol = "gRPC";
  EXPECT_EQ(follow_chain(entries, "web").protocol, "grpc");
  defaults["web"].protocol = "";
  EXPECT_EQ(follow_chain(entries, "web").protocol, "tcp");
  split("web", {"api"});
  EXPECT_EQ(follow_chain(entries, "web").problem, "");
  entries.protocol.clear();
  EXPECT_EQ(
      follow_chain(entries, "web").problem,
      R"(discovery chain "web" uses a protocol "tcp" that does not permit advanced routing or splitting behavior)");
}

TEST_F(DiscoveryChain, IsFollowedOnceHoweverManyWaysThereAre) {
  for (int i = 0; i < 200; ++i)
    split("s" + std::to_string(i), {"s" + std::to_string(i + 1), "t" + std::to_string(i + 1)});
  for (int i = 0; i < 200; ++i)
    split("t" + std::to_string(i), {"s" + std::to_string(i + 1), "t" + std::to_string(i + 1)});
  EXPECT_EQ(follow_chain(entries, "s0").problem, ""); // 2^200 ways
  split("t200", {"s0"});
  EXPECT_NE(
      follow_chain(entries, "s0").problem.find("detected circular reference"), std::string::npos);
}

TEST_F(DiscoveryChain, IsRefusedWhenRoutesTimesDatacentersAreTooMany) {
  auto& datacenters = resolvers["api"].failover.emplace()["*"].datacenters.emplace();
  auto& routes = routers["web"].routes.emplace();
  const auto grow_to = [&](std::size_t count) {
    while (routes.size() < count) {
      datacenters.push_back("dc" + std::to_string(routes.size()));
      auto& to = routes.emplace_back().destination.emplace();
      to.service = "api";
      to.name_space = datacenters.back();
    }
    return follow_chain(entries, "web").problem;
  };
  EXPECT_EQ(grow_to(100), "");
  EXPECT_EQ(grow_to(1000), R"(discovery chain "web" is too long)");
}

TEST_F(DiscoveryChain, TellsOfWorkThatGrowsWithTheSquareOfAWay) {
  constexpr std::size_t kLength = 3000;
  std::size_t spent = 0;
  entries.spend = [&](std::size_t work) { spent += work; };
  auto& routes = routers["web"].routes.emplace();
  for (auto i = kLength; i > 0; --i) { // the end of the way first, so that no step of it is deep
    split("s" + std::to_string(i), {"s" + std::to_string(i + 1)});
    routes.emplace_back().destination.emplace().service = "s" + std::to_string(i);
    resolvers["r" + std::to_string(i)].redirect.emplace().service = "r" + std::to_string(i + 1);
  }
  for (const auto* service : {"web", "r1"}) {
    spent = 0;
    EXPECT_EQ(follow_chain(entries, service).problem, "") << service;
    EXPECT_GT(spent, kLength * kLength / 2) << service;
  }
}

TEST_F(DiscoveryChain, EndsSomewhere) {
  for (int i = 0; i < 5000; ++i)
    split("s" + std::to_string(i), {"s" + std::to_string(i + 1)});
  EXPECT_EQ(follow_chain(entries, "s0").problem, R"(discovery chain "s0" is too long)");
  EXPECT_EQ(follow_chain(entries, "s4500").problem, "");
}

} // namespace
} // namespace switchyard::consul
