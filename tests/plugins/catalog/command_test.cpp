#include "store.hpp"

#include <switchyard/failure.hpp>

#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/endpoints/registration.hpp>
#include <plugins/catalog/machine/apply.hpp>
#include <plugins/catalog/state/autopilot.hpp>
#include <plugins/catalog/state/connect_ca.hpp>
#include <plugins/catalog/state/federation_states.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/intentions.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <proto/consul/catalog.hpp>
#include <proto/consul/kvs.hpp>
#include <proto/consul/server.hpp>
#include <proto/consul/session.hpp>
#include <proto/consul/txn.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

namespace switchyard::catalog {
namespace {

class Command : public testing::Test {
protected:
  std::string apply_at(std::uint64_t index, std::span<const std::byte> bytes) {
    auto transaction = store->begin();
    auto result =
        apply(transaction, index, bytes, [](const std::string&, std::chrono::nanoseconds) {});
    store->commit(transaction, index);
    return result;
  }

  std::string kvs_at(std::uint64_t index, std::string_view op, std::string_view key) {
    consul::KVSRequest request;
    request.op = op;
    request.dir_ent.key = key;
    request.dir_ent.value = "v";
    return apply_at(index, command(CommandType::Kvs, request));
  }

  TemporaryStore store;
};

TEST_F(Command, AnswersAsConsulsStateMachine) {
  const struct {
    std::string_view op;
    bool refused;
    std::string_view content;
  } kCases[] = {
      {"set", false, "\xc0"},
      {"cas", false, "\xc2"},
      {"delete-cas", false, "\xc2"},
      {"delete", false, "\xc0"},
      {"cas", false, "\xc3"},
      {"delete-tree", false, "\xc0"},
      {"unlock", true, "missing session"},
      {"get", true, "Invalid KVS operation 'get'"},
  };

  std::uint64_t index = 1;
  for (const auto& [op, refused, content] : kCases) {
    const auto bytes = kvs_at(index++, op, "a");
    EXPECT_EQ(Result{bytes}.refused(), refused) << op;
    EXPECT_EQ(Result{bytes}.content(), content) << op;
  }
}

TEST_F(Command, WritesNoGigabytesForTheTagsThatEachCheckGets) {
  consul::RegisterRequest request;
  request.node = "n";
  request.service.emplace().id = "web";
  request.service->service = "web";
  request.service->tags.emplace(1, std::string(1U << 20, 't'));
  for (auto& checks = request.checks.emplace(); checks.size() < 300;) {
    auto& check = checks.emplace_back();
    check.node = "n";
    check.check_id = std::to_string(checks.size());
    check.service_id = "web";
  }
  const auto bytes = apply_at(1, command(CommandType::Register, request));
  EXPECT_THAT(std::string{Result{bytes}.content()}, testing::HasSubstr("more than 256 MiB"));
  EXPECT_FALSE(Result{kvs_at(2, "set", "a")}.refused());
}

TEST_F(Command, TakesNoConfigThatAnswersCouldNotCarry) {
  const auto refused = [](std::size_t depth) {
    consul::NodeService service;
    service.service = "web-proxy";
    service.kind = "connect-proxy";
    service.port = 1;
    service.proxy.destination_service_name = "web";
    auto& value = service.proxy.config.emplace()["deep"].bytes;
    value.assign(depth, std::byte{0x91});
    value.push_back(std::byte{1});
    prepare(service);
  };
  EXPECT_NO_THROW(refused(48));
  EXPECT_THROW(refused(49), Refusal);
}

TEST_F(Command, NorSuchASidecar) {
  consul::NodeService service;
  service.service = "web";
  auto& value = service.connect.sidecar_service.bytes;
  value = {std::byte{0x81}, std::byte{0xa1}, std::byte{'x'}};
  value.insert(value.end(), 48, std::byte{0x91});
  value.push_back(std::byte{1});
  EXPECT_THROW(prepare(service), Refusal);
}

/// A Consul among the servers knows no peers, and would take it for its own.
TEST_F(Command, IsNotMadeOfAPeersServiceOnALocalNode) {
  consul::RegisterRequest request;
  request.node = "n1";
  request.address = "10.0.0.1";
  request.service.emplace().service = "web";
  request.service->peer_name = "east";
  EXPECT_THROW(prepare(request), Refusal);
}

TEST_F(Command, LeavesNothingBehindWhenItIsRefused) {
  const auto before = kvs::table_index(*store->snapshot());
  EXPECT_TRUE(Result{kvs_at(1, "lock", "a")}.refused());
  EXPECT_EQ(kvs::table_index(*store->snapshot()), before);
  EXPECT_EQ(store->applied(), 1U);
}

TEST_F(Command, IsAppliedWhenItIsShorterThanTheRequest) {
  consul::TxnRequest request; // its elements take far more in memory than on the wire
  request.ops.emplace(40'000);
  const auto result = apply_at(1, command(CommandType::Txn, request));
  EXPECT_FALSE(Result{result}.refused());
  EXPECT_THAT(result, testing::HasSubstr("no operation specified"));
}

TEST_F(Command, DelaysNoLockWhenItIsRefused) {
  consul::RegisterRequest node;
  node.node = "n1";
  node.address = "10.0.0.1";
  auto& check = node.checks.emplace().emplace_back();
  check.node = "n1";
  check.check_id = "c1";
  check.status = "passing";
  apply_at(1, command(CommandType::Register, node));
  consul::SessionRequest session;
  session.op = "create";
  session.session.id = "aaaaaaaa-2222-3333-4444-555555555555";
  session.session.node = "n1";
  session.session.checks.emplace().emplace_back("c1");
  session.session.lock_delay = std::chrono::seconds{15};
  apply_at(2, command(CommandType::Session, session));
  consul::KVSRequest lock;
  lock.op = "lock";
  lock.dir_ent.key = "l";
  lock.dir_ent.session = session.session.id;
  EXPECT_EQ(Result{apply_at(3, command(CommandType::Kvs, lock))}.content(), "\xc3");

  node.checks->front().status = "critical"; // ends the session
  auto orphan = node.checks->front();
  orphan.check_id = "c2";
  orphan.service_id = "gone";
  node.checks->push_back(orphan);
  auto transaction = store->begin();
  const auto refused = apply(
      transaction,
      4,
      command(CommandType::Register, node),
      [](const std::string& key, std::chrono::nanoseconds) { ADD_FAILURE() << key; });
  EXPECT_TRUE(Result{refused}.refused());
}

TEST_F(Command, ConfiguresAutopilot) {
  const auto set_at = [&](std::uint64_t index, bool cas, std::uint64_t modify_index) {
    consul::AutopilotSetConfigRequest request;
    request.cas = cas;
    request.config.max_trailing_logs = index;
    request.config.modify_index = modify_index;
    return std::string{Result{apply_at(index, command(CommandType::Autopilot, request))}.content()};
  };
  EXPECT_EQ(set_at(1, true, 0), "\xc2") << "there is none to compare with";
  EXPECT_FALSE(autopilot::get(*store->snapshot()));
  EXPECT_EQ(set_at(2, false, 0), "\xc0");
  EXPECT_EQ(set_at(3, true, 1), "\xc2");
  EXPECT_EQ(set_at(4, true, 2), "\xc3");
  const auto config = autopilot::get(*store->snapshot());
  ASSERT_TRUE(config);
  EXPECT_EQ(config->max_trailing_logs, 4U);
  EXPECT_EQ(config->create_index, 2U);
  EXPECT_EQ(config->modify_index, 4U);
}

TEST_F(Command, ForgetsDeletions) {
  kvs_at(1, "set", "a");
  kvs_at(2, "delete", "a");
  const auto prefix_index = [&] { return kvs::prefix_index(*store->snapshot(), "a", 1); };
  consul::TombstoneRequest request;
  request.op = "reap";
  for (const auto& [reap_index, left] : {std::pair{1U, 2U}, std::pair{2U, 1U}}) {
    request.reap_index = reap_index;
    EXPECT_FALSE(
        Result{apply_at(2 + reap_index, command(CommandType::Tombstone, request))}.refused());
    EXPECT_EQ(prefix_index(), left);
  }
  EXPECT_EQ(kvs::table_index(*store->snapshot()), 2U) << "Consul's is the same then";
}

TEST_F(Command, KeepsIntentions) {
  const std::string first = "84fb96c7-1f6c-270f-02bd-56b84b3f94a0";
  const std::string second = "94fb96c7-1f6c-270f-02bd-56b84b3f94a0";
  const auto refused_at = [&](std::uint64_t index, auto op, auto id, auto from, char created) {
    consul::IntentionRequest request;
    request.op = op;
    request.intention.id = id;
    request.intention.source_name = from;
    request.intention.destination_name = "b";
    request.intention.created_at.bytes[1] = created;
    return Result{apply_at(index, command(CommandType::Intention, request))}.refused();
  };
  EXPECT_FALSE(refused_at(1, "create", first, "a", 1));
  EXPECT_TRUE(refused_at(2, "create", second, "A", 1)) << "there is one of that pair";
  EXPECT_FALSE(refused_at(3, "update", first, "c", 0));
  EXPECT_FALSE(refused_at(4, "create", second, "a", 1));
  EXPECT_TRUE(refused_at(5, "create", "", "d", 1));

  const auto intention = intentions::get(*store->snapshot(), first);
  ASSERT_TRUE(intention);
  EXPECT_EQ(intention->source_name, "c");
  EXPECT_EQ(intention->created_at.bytes[1], 1);
  EXPECT_EQ(intention->create_index, 1U);
  EXPECT_EQ(intention->modify_index, 3U);

  EXPECT_FALSE(refused_at(6, "delete", first, "", 0));
  EXPECT_FALSE(refused_at(7, "delete", first, "", 0));
  EXPECT_FALSE(intentions::get(*store->snapshot(), first));
  EXPECT_EQ(get_index(*store->snapshot(), kIntentionsIndex), 6U);
  EXPECT_FALSE(refused_at(8, "create", first, "c", 1));
}

TEST_F(Command, KeepsWhatConnectsAuthorityHas) {
  consul::CARequest request;
  const auto answer_at = [&](std::uint64_t index, std::string_view op) {
    request.op = op;
    const auto bytes = apply_at(index, command(CommandType::ConnectCA, request));
    return std::string{Result{bytes}.refused() ? "refused" : Result{bytes}.content()};
  };
  request.config.cluster_id = "c";
  request.config.provider = "consul";
  EXPECT_EQ(answer_at(1, "set-config"), "\xc0");
  EXPECT_EQ(answer_at(2, "set-roots"), "refused") << "none is active";

  auto& root = request.roots.emplace().emplace_back();
  root.id = "r1";
  root.active = true;
  EXPECT_EQ(answer_at(3, "set-roots"), "\xc3");
  EXPECT_EQ(answer_at(4, "set-roots"), "\xc2") << "they have changed since";

  request.index = 3;
  request.config.cluster_id.clear();
  request.config.modify_index = 1;
  EXPECT_EQ(answer_at(5, "set-roots-config"), "\xc3");
  const auto configuration = connect_ca::configuration(*store->snapshot());
  ASSERT_TRUE(configuration);
  EXPECT_EQ(configuration->cluster_id, "c");
  EXPECT_EQ(configuration->create_index, 1U);
  EXPECT_EQ(configuration->modify_index, 6U);
  EXPECT_EQ(get_index(*store->snapshot(), kCARootsIndex), 5U);

  request.provider_state.id = "s";
  EXPECT_EQ(answer_at(7, "set-provider-state"), "\xc3");
  EXPECT_EQ(answer_at(8, "increment-provider-serial"), "\x08");
  EXPECT_EQ(answer_at(9, "increment-provider-serial"), "\x09");
  EXPECT_EQ(answer_at(10, "delete-provider-state"), "\xc3");
  EXPECT_EQ(get_index(*store->snapshot(), kCAProviderStatesIndex), 7U);
}

TEST_F(Command, KeepsHowDatacentersAreReached) {
  consul::FederationStateRequest request;
  request.state.datacenter = "dc1";
  for (const auto& [index, op] : {std::pair{1U, "upsert"}, std::pair{2U, "upsert"}}) {
    request.op = op;
    EXPECT_EQ(
        Result{apply_at(index, command(CommandType::FederationState, request))}.content(), "\xc3");
  }
  const auto states = federation_states::list(*store->snapshot());
  ASSERT_EQ(states.size(), 1U);
  EXPECT_EQ(states[0].create_index, 1U);
  EXPECT_EQ(states[0].modify_index, 2U);
  EXPECT_EQ(states[0].primary_modify_index, 2U);
  request.op = "delete";
  apply_at(3, command(CommandType::FederationState, request));
  EXPECT_TRUE(federation_states::list(*store->snapshot()).empty());
}

TEST_F(Command, PassesOverAnUnknownOneThatSaysSo) {
  const std::array ignored{std::byte{0x80 | 63}, std::byte{0x80}};
  EXPECT_FALSE(Result{apply_at(1, ignored)}.refused());
  const std::array unknown{std::byte{63}, std::byte{0x80}};
  EXPECT_THROW(apply_at(2, unknown), Failure);
}

TEST_F(Command, StopsAtOneThatDoesNotDecode) {
  EXPECT_THROW(apply_at(1, {}), Failure);
  const std::array cut{std::byte{2}, std::byte{0x81}};
  EXPECT_THROW(apply_at(1, cut), Failure);
}

} // namespace
} // namespace switchyard::catalog
