#include "store.hpp"

#include <plugins/catalog/endpoints/command.hpp>
#include <plugins/catalog/machine/apply.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <plugins/catalog/state/kvs.hpp>
#include <plugins/catalog/state/nodes.hpp>
#include <plugins/catalog/state/refusal.hpp>
#include <plugins/catalog/state/txn.hpp>

#include <gtest/gtest.h>

#include <set>

namespace switchyard::catalog {
namespace {

consul::TxnOp kv(std::string_view verb, std::string_view key, std::uint64_t modify_index = 0) {
  consul::TxnOp operation;
  auto& made = operation.kv.emplace();
  made.verb = verb;
  made.dir_ent.key = key;
  made.dir_ent.value = "v";
  made.dir_ent.modify_index = modify_index;
  return operation;
}

consul::TxnOp node(std::string_view verb, std::string_view name, std::uint64_t modify_index = 0) {
  consul::TxnOp operation;
  auto& made = operation.node.emplace();
  made.verb = verb;
  made.node.node = name;
  made.node.modify_index = modify_index;
  return operation;
}

consul::TxnOp service(std::string_view verb, std::string_view on, std::string_view id) {
  consul::TxnOp operation;
  auto& made = operation.service.emplace();
  made.verb = verb;
  made.node = on;
  made.service.id = made.service.service = id;
  return operation;
}

consul::TxnOp session(std::string_view verb, std::string_view id) {
  consul::TxnOp operation;
  auto& made = operation.session.emplace();
  made.verb = verb;
  made.session.id = id;
  return operation;
}

/// Transactions on a store, each at the next index from 1 on.
class Txn : public testing::Test {
protected:
  consul::TxnResponse apply(const std::vector<consul::TxnOp>& operations) {
    auto transaction = store->begin();
    auto response = txn::apply(
        transaction, ++index, operations, [&](const std::string& key, std::chrono::nanoseconds) {
          delayed.insert(key);
        });
    store->commit(transaction, index);
    return response.value();
  }

  std::string error_of(const consul::TxnOp& operation) {
    const auto response = apply({operation});
    return response.errors ? response.errors->at(0).what : "";
  }

  TemporaryStore store;
  std::uint64_t index = 0;
  std::set<std::string> delayed;
};

TEST_F(Txn, IsDoneButTellsNoResultsThatAreTooLarge) {
  auto set = kv("set", "a");
  set.kv->dir_ent.value = std::string(1 << 20, 'v');
  std::vector<consul::TxnOp> operations{set};
  operations.resize(2 + txn::kResultsMax / (1 << 20), kv("get", "a"));
  auto transaction = store->begin();
  EXPECT_FALSE(txn::apply(transaction, 1, operations, kUndelayed));
  store->commit(transaction, 1);
  const auto state = store->snapshot();
  EXPECT_TRUE(kvs::get(*state, "a"));
  operations.erase(operations.begin());
  EXPECT_THROW(static_cast<void>(txn::read(*state, operations)), Refusal);
}

TEST_F(Txn, CountsResultsAsTheyAreInMemory) {
  constexpr std::size_t kTags = 100'000;
  auto set = service("set", "n1", "web");
  set.service->service.tags.emplace(kTags);
  ASSERT_FALSE(apply({node("set", "n1"), set}).errors);
  const std::vector gets(
      1 + txn::kResultsMax / (kTags * sizeof(std::string)), service("get", "n1", "web"));
  EXPECT_THROW(static_cast<void>(txn::read(*store->snapshot(), gets)), Refusal);
}

TEST_F(Txn, GivesAllResultsTheSameIndexAndOnlyAGetItsValue) {
  const auto response = apply({kv("set", "a"), kv("get", "a"), kv("delete", "a"), kv("set", "b")});
  ASSERT_TRUE(response.results);
  EXPECT_FALSE(response.errors);
  ASSERT_EQ(response.results->size(), 3U);
  for (const auto& result : *response.results)
    EXPECT_EQ(result.kv->modify_index, 1U);
  EXPECT_FALSE(response.results->at(0).kv->value);
  EXPECT_EQ(response.results->at(1).kv->value, "v");
  EXPECT_FALSE(kvs::get(*store->snapshot(), "a"));
}

TEST_F(Txn, WithoutOperationsHasResultsThatAreEmptyAndNotNil) {
  const auto response = apply({});
  ASSERT_TRUE(response.results);
  EXPECT_TRUE(response.results->empty());
}

TEST_F(Txn, LeavesNothingBehindWhenOneFailsAndNamesEach) {
  apply({kv("set", "there"), node("set", "n1")});
  const auto before = get_index(*store->snapshot(), kKvsIndex);
  const auto response = apply(
      {kv("set", "new"),
       kv("check-not-exists", "there"),
       node("delete", "n1"),
       kv("cas", "there"),
       {}});
  EXPECT_FALSE(response.results);
  ASSERT_TRUE(response.errors);
  const std::vector<consul::TxnError> expected{
      {1, "key \"there\" exists"},
      {3, "failed to set key \"there\", index is stale"},
      {4, "no operation specified"}};
  EXPECT_EQ(*response.errors, expected);
  EXPECT_FALSE(kvs::get(*store->snapshot(), "new"));
  EXPECT_TRUE(nodes::get(*store->snapshot(), "n1"));
  EXPECT_EQ(get_index(*store->snapshot(), kKvsIndex), before);
}

TEST_F(Txn, RefusesInConsulsWords) {
  apply({kv("set", "k"), node("set", "n1"), service("set", "n1", "web")});

  const struct {
    consul::TxnOp operation;
    std::string_view error;
  } kCases[] = {
      {kv("get", "none"), R"(key "none" doesn't exist)"},
      {kv("check-index", "k", 7), R"(failed index check for key "k", current modify index 1 != 7)"},
      {kv("check-index", "none"), R"(failed to check index, key "none" doesn't exist)"},
      {kv("check-session", "none"), R"(failed to check session, key "none" doesn't exist)"},
      {kv("check-session", "k"), ""},
      {kv("delete-cas", "k", 7), R"(failed to delete key "k", index is stale)"},
      {kv("lock", "k"), "missing session"},
      {kv("nonsense", "k"), R"(unknown KV verb "nonsense")"},
      {node("get", "none"), R"(node "none" doesn't exist)"},
      {node("cas", "n1"), R"(failed to set node "n1", index is stale)"},
      {node("delete-cas", "none"), R"(failed to delete node "none", index is stale)"},
      {node("cas", "n1", 1), ""},
      {service("get", "n1", "none"), R"(service "none" on node "n1" doesn't exist)"},
      {service("cas", "n1", "web"), R"(failed to set service "web" on node "n1", index is stale)"},
      {service("set", "none", "web"), "Missing node registration"},
      {service("nonsense", "n1", "web"), R"(unknown Service verb "nonsense")"},
      {session("delete", kSession), "failed to delete session: failed deleting session: not found"},
      {session("delete", "short"),
       "failed to delete session: failed deleting session: failed to build primary index: UUID "
       "must be 36 characters"},
      {session("get", kSession), R"(failed to delete session: unknown Session verb "get")"},
  };

  for (const auto& [operation, error] : kCases)
    EXPECT_EQ(error_of(operation), error);
}

TEST_F(Txn, DelaysNoLockOfASessionThatStays) {
  apply({node("set", "n1")});
  store.apply(++index, [&](Transaction& t) {
    consul::Session made;
    made.id = kSession;
    made.node = "n1";
    made.lock_delay = std::chrono::seconds{15};
    sessions::create(t, index, made);
    consul::DirEntry locked;
    locked.key = "l";
    locked.session = kSession;
    EXPECT_TRUE(kvs::lock(t, index, locked));
  });
  EXPECT_TRUE(apply({node("delete", "n1"), kv("get", "none")}).errors);
  EXPECT_TRUE(delayed.empty());
  EXPECT_TRUE(sessions::get(*store->snapshot(), kSession));
  EXPECT_TRUE(apply({node("delete", "n1")}).results);
  EXPECT_EQ(delayed, std::set<std::string>{"l"});
}

/// Measured of Consul 1.8.7: nobody gives the locks back.
TEST_F(Txn, LeavesTheLocksOfASessionThatItDeletes) {
  apply({node("set", "n1")});
  store.apply(++index, [&](Transaction& t) {
    consul::Session made;
    made.id = kSession;
    made.node = "n1";
    sessions::create(t, index, made);
    consul::DirEntry locked;
    locked.key = "l";
    locked.session = kSession;
    EXPECT_TRUE(kvs::lock(t, index, locked));
  });
  EXPECT_TRUE(apply({session("delete", kSession)}).results);
  EXPECT_FALSE(sessions::get(*store->snapshot(), kSession));
  EXPECT_EQ(kvs::get(*store->snapshot(), "l")->session, kSession);
}

TEST_F(Txn, ReadsWithoutWriting) {
  apply({kv("set", "a"), kv("set", "b")});
  const auto snapshot = store->snapshot();
  EXPECT_EQ(txn::read(*snapshot, {kv("get-tree", ""), kv("get", "a")}).results->size(), 3U);
  const auto refused = txn::read(*snapshot, {kv("set", "c")});
  EXPECT_EQ(refused.errors->at(0).what, "cannot write in read-only transaction");
}

TEST_F(Txn, IsACommandOfTheLog) {
  consul::TxnRequest request;
  request.ops.emplace({kv("set", "a"), kv("get", "none")});
  auto transaction = store->begin();
  const auto bytes = catalog::apply(
      transaction,
      1,
      command(CommandType::Txn, request),
      [](const std::string&, std::chrono::nanoseconds) {});
  const Result result{bytes};
  ASSERT_FALSE(result.refused());
  const auto response =
      consul::decode<consul::TxnResponse>(std::as_bytes(std::span{result.content()}));
  EXPECT_EQ(response->errors->at(0).op_index, 1);
}

TEST_F(Txn, OfManyTheResultsAreBoundedTogether) {
  auto large = kv("set", "large");
  large.kv->dir_ent.value = std::string(100'000, 'x');
  apply({large});
  std::vector<std::vector<std::byte>> commands;
  std::vector<sy_raft_entry> entries;
  for (const auto* read : {"large", "large", "large", "2"}) {
    consul::TxnRequest request;
    request.ops = {kv("set", std::to_string(++index)), kv("get", read)};
    const auto& bytes = commands.emplace_back(command(CommandType::Txn, request));
    entries.push_back({index, 1, {bytes.data(), bytes.size()}, {}});
  }
  auto transaction = store->begin();
  std::vector<bool> refused;
  for (const auto& result : apply_all(transaction, entries, kUndelayed, 150'000))
    refused.push_back(Result{result}.refused());
  EXPECT_EQ(refused, (std::vector{false, false, true, false}));
  EXPECT_TRUE(kvs::get(transaction, "4")) << "the state is the same however entries are batched";
}

} // namespace
} // namespace switchyard::catalog
