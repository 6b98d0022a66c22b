// Whoever calls through an interface stays until its calls are answered.
#include "one_provider.hpp"

#include <switchyard/catalog/state.hpp>
#include <switchyard/netrpc/invoker.hpp>
#include <switchyard/outstanding.hpp>
#include <switchyard/raft/consensus.hpp>

#include <gtest/gtest.h>
#include <tests/peer/fake_host.hpp>

#include <chrono>
#include <functional>
#include <future>
#include <optional>

namespace switchyard {
namespace {

TEST(Outstanding, CountsATokenUntilItsLastCopyHasGone) {
  constexpr std::chrono::nanoseconds kAtOnce{0};
  Outstanding outstanding;
  EXPECT_TRUE(outstanding.wait(kAtOnce));
  auto token = outstanding.begin();
  auto copy = token;
  token = {};
  EXPECT_FALSE(outstanding.wait(kAtOnce));
  auto moved = std::move(copy);
  EXPECT_FALSE(outstanding.wait(kAtOnce));
  moved = {};
  EXPECT_TRUE(outstanding.wait(kAtOnce));
}

/// One provider, whose one call ends when the test says so.
class AwaitedCall : public testing::Test {
protected:
  /// Lets `call(consumer, done)` begin it through `provided`, and destroys the consumer meanwhile.
  template <class Consumer>
  void expect_to_wait(const char* id, const auto& provided, auto call) {
    provide(fake_, id, &provided);
    std::optional consumer{Consumer{Host{fake_.get()}}}; // moved
    bool told = false;
    ASSERT_EQ(call(*consumer, [&](const auto&) { told = true; }), SY_OK);
    auto gone = std::async(std::launch::async, [&] { consumer.reset(); });
    // Nothing shows that it waits, but that it has not ended. A slow machine cannot fail this.
    EXPECT_EQ(gone.wait_for(std::chrono::milliseconds{100}), std::future_status::timeout);
    answer();
    gone.get();
    EXPECT_TRUE(told);
  }

  static sy_status keep(sy_raft_done done, void* context) {
    answer = [=] { done(context, SY_OK, 1, {}, nullptr); };
    return SY_OK;
  }

  static inline std::function<void()> answer;

private:
  peer::FakeHost fake_;
};

TEST_F(AwaitedCall, KeepsANetrpcInvoker) {
  sy_netrpc_endpoints netrpc{};
  netrpc.invoke = [](void*, sy_string, sy_bytes, sy_netrpc_done done, void* context) -> sy_status {
    answer = [=] { done(context, SY_OK, {}, {}); };
    return SY_OK;
  };
  expect_to_wait<NetrpcInvoker>(SY_NETRPC_ENDPOINTS, netrpc, [](const auto& invoker, auto done) {
    return invoker.invoke("A.B", {}, done);
  });
}

TEST_F(AwaitedCall, KeepsARaftConsensus) {
  sy_raft_consensus raft{};
  raft.barrier = [](void*, std::uint64_t, sy_raft_done done, void* context) {
    return keep(done, context);
  };
  expect_to_wait<RaftConsensus>(SY_RAFT_CONSENSUS, raft, [](const auto& consensus, auto done) {
    return consensus.barrier({}, done);
  });
}

TEST_F(AwaitedCall, KeepsACatalogState) {
  sy_catalog_state catalog{};
  catalog.propose =
      [](void*, std::uint32_t, sy_bytes, std::uint64_t, sy_raft_done done, void* context) {
        return keep(done, context);
      };
  expect_to_wait<CatalogState>(SY_CATALOG_STATE, catalog, [](const auto& state, auto done) {
    return state.propose(0, {}, {}, done);
  });
}

} // namespace
} // namespace switchyard
