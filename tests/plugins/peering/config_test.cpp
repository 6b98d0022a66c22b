#include <switchyard/failure.hpp>

#include <plugins/peering/config.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace switchyard::peering {
namespace {

TEST(PeeringConfig, ReadsEveryKey) {
  EXPECT_TRUE(parse_config("").tls);
  const auto config =
      parse_config(R"({"datacenter": "dc2", "tls": false, "addresses": ["a:1", "[::1]:2"]})");
  EXPECT_EQ(config.datacenter, "dc2");
  EXPECT_FALSE(config.tls);
  EXPECT_THAT(config.addresses, testing::ElementsAre("a:1", "[::1]:2"));
}

TEST(PeeringConfig, SaysWhatIsWrong) {
  constexpr std::string_view kAddresses = "config.addresses: must be a list of \"host:port\", what "
                                          "other clusters dial: not 0.0.0.0 or [::]";

  const struct {
    std::string_view json;
    std::string_view text;
  } cases[] = {
      {"[]", "config: must be a table"},
      {R"({"datacenter": ""})", "config.datacenter: must be a text of 1 to 64 bytes"},
      {R"({"addresses": "a:1"})", kAddresses},
      {R"({"addresses": ["a"]})", kAddresses},
      {R"({"addresses": ["a:1", "0.0.0.0:1"]})", kAddresses},
      {R"({"addresses": ["[::]:1"]})", kAddresses},
      {R"({"tls": 1})", "config.tls: must be true or false"},
      {R"({"x": 1})", "config.x: no such key; known are addresses, datacenter, tls"},
  };

  for (const auto& [json, text] : cases) {
    try {
      static_cast<void>(parse_config(json));
      ADD_FAILURE() << json;
    } catch (const Failure& failure) {
      EXPECT_EQ(failure.what(), text);
    }
  }
}

} // namespace
} // namespace switchyard::peering
