#include <plugins/peering/decoded.hpp>

#include <consul/peerstream.pb.h>
#include <gtest/gtest.h>

namespace switchyard::peering {
namespace {

using Service = hashicorp::consul::internal::peerstream::ExportedService;

TEST(PeeringDecoded, EndsWhereLittleBecomesMuch) {
  Service service;
  auto& instance = *service.add_nodes();
  for (int i = 0; i < 20'000; ++i)
    instance.add_checks();
  const auto bytes = service.SerializeAsString();
  EXPECT_EQ(Decoded<Service>(bytes, 1U << 20).outcome().error, "it takes too much memory");
  EXPECT_EQ(
      Decoded<Service> { bytes } -> nodes(0).checks_size(), 20'000);
  EXPECT_EQ(Decoded<Service>{bytes.substr(0, 9)}.outcome().error, "it does not decode");
}

TEST(PeeringDecoded, TakesAWholeMessageOfSmallInstances) {
  Service one;
  auto& instance = *one.add_nodes();
  instance.mutable_node()->set_node("node-10000");
  instance.mutable_node()->set_address("10.0.100.100");
  instance.mutable_service()->set_id("web-10000");
  instance.mutable_service()->set_service("web");
  instance.mutable_service()->mutable_weights()->set_passing(1);
  auto& check = *instance.add_checks();
  check.set_node("node-10000");
  check.set_checkid("web-10000:overall-check");
  check.set_name("overall-check");
  check.set_status("passing");
  check.set_serviceid("web-10000");
  const auto each = one.SerializeAsString();
  std::string bytes;
  while (bytes.size() < 8U << 20)
    bytes += each;
  EXPECT_EQ(Decoded<Service>{bytes}.outcome().error, "");
}

} // namespace
} // namespace switchyard::peering
