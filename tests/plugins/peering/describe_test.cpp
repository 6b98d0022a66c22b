#include <plugins/peering/describe.hpp>

#include <boost/json/serialize.hpp>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace switchyard::peering {
namespace {

using hashicorp::consul::internal::peering::Peering;

std::string text(const Peering& peering) {
  return boost::json::serialize(describe(peering, "", std::chrono::seconds{1'000}));
}

TEST(PeeringDescribe, OneThatWaitsToBeDialled) {
  Peering peering;
  peering.set_name("west");
  peering.set_id("p1");
  peering.set_state(hashicorp::consul::internal::peering::PENDING);
  EXPECT_EQ(
      text(peering),
      R"({"name":"west","id":"p1","state":"pending","dials":false,"datacenter":"","addresses":[],)"
      R"("imported":[],"exported":[]})");
}

TEST(PeeringDescribe, OneThatIsConnected) {
  Peering peering;
  peering.set_name("west");
  peering.set_id("p1");
  peering.set_state(hashicorp::consul::internal::peering::ACTIVE);
  peering.set_peerid("p2");
  peering.mutable_remote()->set_datacenter("dc2");
  peering.add_peerserveraddresses("10.0.0.1:8503");
  auto& stream = *peering.mutable_streamstatus();
  stream.add_importedservices("web");
  stream.add_exportedservices("db");
  stream.mutable_lastheartbeat()->set_seconds(995);
  stream.mutable_lastreceive()->set_seconds(999);
  stream.mutable_lastsend()->set_seconds(1'002); // by another clock
  EXPECT_EQ(
      text(peering),
      R"({"name":"west","id":"p1","state":"active","dials":true,"datacenter":"dc2",)"
      R"("addresses":["10.0.0.1:8503"],"imported":["web"],"exported":["db"],)"
      R"("heartbeat_s":5,"received_s":1,"sent_s":0})");
  peering.add_manualserveraddresses("west.example:8503");
  EXPECT_EQ(describe(peering, "", {}).at("addresses"), boost::json::array{"west.example:8503"});
}

} // namespace
} // namespace switchyard::peering
