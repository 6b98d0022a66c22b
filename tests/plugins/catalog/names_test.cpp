#include "store.hpp"

#include <plugins/catalog/grpc/names.hpp>
#include <plugins/catalog/state/registration.hpp>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>
#include <gtest/gtest.h>

#include <algorithm>

namespace switchyard::catalog {
namespace {

class NamesTest : public testing::Test {
protected:
  void
  put(const std::string& node,
      const std::string& address,
      const std::string& status = "passing",
      const std::string& service_address = "") {
    consul::RegisterRequest request;
    request.node = node;
    request.address = address;
    auto& service = request.service.emplace();
    service.id = service.service = "web";
    service.tags.emplace().emplace_back("v1");
    service.port = 80;
    service.address = service_address;
    service.weights = consul::Weights{.passing = 3, .warning = 2};
    auto& check = request.check.emplace();
    check.node = node;
    check.check_id = "answers";
    check.service_id = "web";
    check.status = status;
    store.apply(++index, [&](auto& t) { register_all(t, index, request, kUndelayed); });
  }

  dns::Reply ask(const std::string& name, dns::Type type = dns::Type::A) {
    dns::Query query;
    boost::algorithm::split(query.name, name, [](char c) { return c == '.'; });
    query.type = type;
    return look_up_name(*store->snapshot(), config, query);
  }

  /// Addresses as numbers, in their order; "none" without such a name.
  std::string addresses(const std::string& name, dns::Type type = dns::Type::A) {
    const auto reply = ask(name, type);
    if (reply.code == dns::Code::NoSuchName) return "none";
    std::vector<std::string> found;
    for (const auto& record : reply.answers) {
      const auto* const address = std::get_if<dns::Ipv4>(&record.data);
      found.push_back(address == nullptr ? "other" : std::to_string(address->back()));
    }
    std::ranges::sort(found);
    return boost::algorithm::join(found, " ");
  }

  Config config;
  TemporaryStore store;
  std::uint64_t index = 0;
};

TEST_F(NamesTest, NoTargetIsLongerThanANameMayBe) {
  const std::string label(58, 'a');
  const auto four = label + '.' + label + '.' + label + '.' + label;
  put(four + "aa", "10.0.0.1"); // 255 bytes with node.dc1.consul
  put(four + "aaa", "10.0.0.2");
  EXPECT_EQ(ask("web.service.consul", dns::Type::Srv).answers.size(), 1U);
}

TEST_F(NamesTest, NamesMeanAddresses) {
  put("n1", "10.0.0.1");
  put("n2", "10.0.0.2", "warning");
  put("n3", "10.0.0.3", "critical");
  put("n4", "10.0.0.2");
  put("a.b", "2001:db8::1", "critical");

  const struct {
    const char* name;
    const char* addresses;
  } cases[] = {
      {"n1.node.consul", "1"},
      {"N1.Node.DC1.Consul", "1"},
      {"n3.node.consul", "3"},
      {"a.b.node.consul", ""}, // has another address
      {"none.node.consul", "none"},
      {"n1.node.dc2.consul", "none"},
      {"n1.node.dc1.more.consul", "none"},
      {"web.service.consul", "1 2"},
      {"v1.web.service.dc1.consul", "1 2"},
      {"_web._tcp.service.consul", "1 2"},
      {"_web._v1.service.consul", "1 2"},
      {"v2.web.service.consul", "none"},
      {"db.service.consul", "none"},
      {"service.consul", "none"},
      {"0a000007.addr.consul", "7"},
      {"0a0007.addr.consul", "none"},
      {"0a00000x.addr.consul", "none"},
      {"web.consul", "none"},
      {"consul", ""},
  };

  for (const auto& c : cases)
    EXPECT_EQ(addresses(c.name), c.addresses) << c.name;
  EXPECT_EQ(addresses("a.b.node.consul", dns::Type::Aaaa), "other");
}

TEST_F(NamesTest, ServicesHavePortsAndWeights) {
  put("n1", "10.0.0.1", "warning", "10.0.0.9");
  const auto reply = ask("web.service.consul", dns::Type::Srv);
  ASSERT_EQ(reply.answers.size(), 1U);
  const auto& srv = std::get<dns::Srv>(reply.answers[0].data);
  EXPECT_EQ(srv.priority, 1);
  EXPECT_EQ(srv.weight, 2);
  EXPECT_EQ(srv.port, 80);
  EXPECT_EQ(srv.target, (dns::Name{"0a000009", "addr", "dc1", "consul"}));
  ASSERT_EQ(reply.additional.size(), 1U);
  EXPECT_EQ(reply.additional[0].name, srv.target);
}

TEST_F(NamesTest, ANodeMayHaveSeveralLabels) {
  put("host.example", "10.0.0.1", "passing");
  const auto reply = ask("web.service.consul", dns::Type::Srv);
  ASSERT_EQ(reply.answers.size(), 1U);
  EXPECT_EQ(
      std::get<dns::Srv>(reply.answers[0].data).target,
      (dns::Name{"host", "example", "node", "dc1", "consul"}));
}

TEST_F(NamesTest, TheZoneIsTheDomain) {
  config.domain = "node.example";
  put("n1", "10.0.0.1");
  EXPECT_EQ(addresses("n1.node.dc1.Node.Example"), "1");
  EXPECT_EQ(addresses("n1.node.example"), "none");
  EXPECT_EQ(
      std::get<dns::Srv>(ask("_web._tcp.node.example", dns::Type::Srv).answers.at(0).data).target,
      (dns::Name{"n1", "node", "dc1", "node", "example"}));
  EXPECT_EQ(ask("node.example", dns::Type::Soa).answers.size(), 1U);
  for (const auto* other : {"n1.node.consul", "example"})
    EXPECT_EQ(ask(other).code, dns::Code::Refused) << other;
}

TEST_F(NamesTest, WhatIsNotThereIsSaidByWhoKnows) {
  const auto none = ask("none.node.consul");
  EXPECT_TRUE(none.authoritative);
  EXPECT_EQ(none.authorities.size(), 1U);
  const auto other = ask("example.org");
  EXPECT_EQ(other.code, dns::Code::Refused);
  EXPECT_FALSE(other.authoritative);
  EXPECT_TRUE(other.authorities.empty());
}

} // namespace
} // namespace switchyard::catalog
