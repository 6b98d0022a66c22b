#include <proto/peerstream/retry.hpp>

#include <gtest/gtest.h>

namespace switchyard::peerstream {
namespace {

using namespace std::chrono_literals;

TEST(PeerstreamRetry, WaitsAsTheFailureSays) {
  const struct {
    std::int32_t code;
    std::uint32_t failures;
    std::chrono::milliseconds delay;
  } cases[] = {
      {kFailedPrecondition, 1, 8ms},
      {kFailedPrecondition, 5, 8ms},
      {kFailedPrecondition, 6, 16ms},
      {kFailedPrecondition, 7, 32ms},
      {kFailedPrecondition, 15, 8192ms},
      {kFailedPrecondition, 16, 8192ms},
      {kFailedPrecondition, 4'000'000'000, 8192ms},
      {kResourceExhausted, 1, 8192ms},
      {kResourceExhausted, 9, 8192ms},
      {kUnavailable, 1, 2s},
      {kUnavailable, 2, 4s},
      {kPermissionDenied, 5, 32s},
      {kUnavailable, 6, 64s},
      {kUnavailable, 4'000'000'000, 64s},
  };

  for (const auto& [code, failures, delay] : cases)
    EXPECT_EQ(retry_delay(code, failures), delay) << code << ", " << failures;
}

TEST(Retries, WaitsLongOnlyWhenNoServerIsReached) {
  Retries retries;
  for (const auto delay : {8ms, 8ms, 2000ms, 8ms, 8ms, 4000ms, 8ms})
    EXPECT_EQ(retries.after({kUnavailable}, 3), delay);
}

TEST(Retries, WaitsLongOnlyWhenNoServerLeads) {
  Retries retries;
  for (int attempt = 0; attempt < 3 * 20; ++attempt)
    static_cast<void>(retries.after({kFailedPrecondition}, 3));
  for (const auto delay : {8ms, 8ms, 8192ms, 8ms})
    EXPECT_EQ(retries.after({kFailedPrecondition}, 3), delay);
}

TEST(Retries, KeepsAskingAPeerThatHasAStreamStill) {
  Retries retries;
  for (const auto delay : {62ms, 125ms, 250ms, 500ms, 1000ms, 2000ms, 4000ms, 4000ms})
    EXPECT_EQ(retries.after({kUnknown}, 1), delay);
}

TEST(Retries, IsNotHurriedByThousandsOfAddresses) {
  Retries retries;
  for (int address = 1; address <= 8; ++address)
    EXPECT_EQ(retries.after({kUnavailable}, 5000), address < 8 ? 8ms : 2000ms);
}

TEST(Retries, HoldsNoElectionAgainstTheNextFailure) {
  Retries retries;
  for (int round = 0; round < 5; ++round) {
    EXPECT_EQ(retries.after({kFailedPrecondition}, 2), 8ms);
    EXPECT_EQ(retries.after({kUnavailable}, 2), 8ms);
  }
  EXPECT_EQ(retries.after({kPermissionDenied}, 2), 2s);
}

TEST(Retries, BeginsAnewAfterEightDeparturesAtMostOrAStreamThatHasLasted) {
  Retries retries;
  for (int departure = 0; departure < 8; ++departure)
    EXPECT_EQ(retries.after({.code = kUnavailable, .heard = true}, 3), 8ms);
  for (const auto delay : {8, 8, 8, 8, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 4096, 8192, 8192})
    EXPECT_EQ(retries.after({.code = kUnknown, .heard = true}, 3), delay * 1ms);
  EXPECT_EQ(retries.after({.code = kUnknown, .heard = true, .lasted = true}, 3), 8ms);
  EXPECT_EQ(retries.after({kPermissionDenied}, 3), 2s);
}

} // namespace
} // namespace switchyard::peerstream
