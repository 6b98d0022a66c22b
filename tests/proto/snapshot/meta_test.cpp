#include <proto/snapshot/meta.hpp>

#include <gtest/gtest.h>

namespace switchyard::snapshot {
namespace {

TEST(SnapshotMeta, IsWrittenAsConsulDoes) {
  const Meta meta{
      .version = 1,
      .id = "2-74-1795352191607",
      .index = 74,
      .term = 2,
      .configuration =
          {{{raftwire::Suffrage::Voter, "11111111-1111-4111-8111-111111111111", "127.0.0.3:8300"}}},
      .configuration_index = 1,
      .size = 75856};
  const std::string json =
      R"({"Version":1,"ID":"2-74-1795352191607","Index":74,"Term":2,"Peers":"ka4xMjcuMC4wLjM6ODMwMA==",)"
      R"("Configuration":{"Servers":[{"Suffrage":0,"ID":"11111111-1111-4111-8111-111111111111",)"
      R"("Address":"127.0.0.3:8300"}]},"ConfigurationIndex":1,"Size":75856})"
      "\n";
  EXPECT_EQ(encode_meta(meta), json);
  ASSERT_TRUE(decode_meta(json));
  EXPECT_EQ(*decode_meta(json), meta);
}

TEST(SnapshotMeta, IsReadOrRefused) {
  constexpr struct {
    std::string_view json;
    bool read;
  } kCases[] = {
      {"{}", true},
      {R"({"Unknown":[1],"Index":18446744073709551615})", true},
      {R"({"Configuration":null,"Peers":null})", true},
      {"", false},
      {"[]", false},
      {"{", false},
      {R"({"Index":-1})", false},
      {R"({"Index":"1"})", false},
      {R"({"ID":1})", false},
      {R"({"Configuration":{"Servers":[{"Suffrage":3}]}})", false},
      {R"({"Configuration":{"Servers":[1]}})", false},
      {R"({"Configuration":{"Servers":{}}})", false},
      {R"({"Configuration":[]})", false},
  };

  for (const auto& [json, read] : kCases) {
    const auto meta = decode_meta(json);
    EXPECT_EQ(meta.has_value(), read) << json;
    if (!meta) {
      EXPECT_NE(meta.error().sentence, "") << json;
    }
  }
}

TEST(SnapshotMeta, NamesTheFirstMemberThatIsWrong) {
  EXPECT_EQ(
      decode_meta(R"({"Version":"x","Size":"y"})").error().sentence,
      R"(member "Version" is of a wrong type)");
}

TEST(SnapshotMeta, HasNoMoreServersThanACluster) {
  std::string json = R"({"Configuration":{"Servers":[{})";
  for (int servers = 1; servers < 1024; ++servers)
    json += ",{}";
  EXPECT_TRUE(decode_meta(json + "]}}"));
  EXPECT_EQ(decode_meta(json + ",{}]}}").error().sentence, "more than 1024 servers");
}

} // namespace
} // namespace switchyard::snapshot
