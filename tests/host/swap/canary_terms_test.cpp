#include <host/swap/canary_terms.hpp>

#include <boost/json/parse.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace switchyard::host {
namespace {

using namespace std::chrono_literals;

auto terms_of(const char* request) {
  return canary_terms(boost::json::parse(request).as_object());
}

TEST(CanaryTerms, AreTakenUpToTheirBounds) {
  const auto least = terms_of(R"({"share": 1, "time_ms": 1})");
  const auto most = terms_of(R"({"share": 99, "time_ms": 3600000})");
  ASSERT_TRUE(least && most);
  EXPECT_EQ(*least, (CanaryTerms{1, 1ms}));
  EXPECT_EQ(*most, (CanaryTerms{99, 1h}));
}

TEST(CanaryTerms, AreRefusedBeyondThem) {
  const struct {
    const char* request;
    const char* says;
  } cases[] = {
      {R"({"time_ms": 1})", "1 to 99"},
      {R"({"share": 0, "time_ms": 1})", "1 to 99"},
      {R"({"share": 100, "time_ms": 1})", "1 to 99"},
      {R"({"share": -1, "time_ms": 1})", "1 to 99"},
      {R"({"share": 0.5, "time_ms": 1})", "1 to 99"},
      {R"({"share": "10", "time_ms": 1})", "1 to 99"},
      {R"({"share": 4294967306, "time_ms": 1})", "1 to 99"},
      {R"({"share": 10})", "to an hour"},
      {R"({"share": 10, "time_ms": 0})", "to an hour"},
      {R"({"share": 10, "time_ms": 3600001})", "to an hour"},
      {R"({"share": 10, "time_ms": 18446744073709551615})", "to an hour"},
  };

  for (const auto& c : cases) {
    const auto terms = terms_of(c.request);
    ASSERT_FALSE(terms) << c.request;
    EXPECT_THAT(terms.error(), testing::HasSubstr(c.says)) << c.request;
  }
}

} // namespace
} // namespace switchyard::host
