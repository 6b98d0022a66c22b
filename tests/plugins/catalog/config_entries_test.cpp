#include "store.hpp"

#include <switchyard/failure.hpp>

#include <plugins/catalog/machine/apply.hpp>
#include <plugins/catalog/state/config_entries.hpp>
#include <plugins/catalog/state/indexes.hpp>
#include <proto/consul/config_defaults.hpp>

#include <gtest/gtest.h>

namespace switchyard::catalog {
namespace {

consul::Object service(std::string_view name, std::uint64_t modify_index = 0) {
  consul::ServiceDefaults entry;
  entry.kind = "service-defaults";
  entry.name = name;
  entry.modify_index = modify_index;
  consul::Object object{{}};
  consul::encode(entry, object.bytes);
  return object;
}

consul::Object proxies(std::string_view protocol) {
  consul::ProxyDefaults entry;
  entry.name = "global";
  entry.config.emplace()["protocol"].bytes = {std::byte{0xa0}};
  entry.meta.emplace()["protocol"] = protocol;
  consul::Object object{{}};
  consul::encode_proxy_defaults(entry, object.bytes);
  return object;
}

class ConfigEntries : public testing::Test {
protected:
  /// What the command at `index` is answered with.
  std::string
  apply_at(std::uint64_t index, std::string_view op, std::string_view kind, consul::Object entry) {
    consul::ConfigEntryRequest request;
    request.kind = kind;
    request.op = op;
    request.entry = std::move(entry);
    std::vector<std::byte> command{static_cast<std::byte>(CommandType::ConfigEntry)};
    consul::encode_config_entry(request, command);
    auto transaction = store->begin();
    auto result =
        apply(transaction, index, command, [](const std::string&, std::chrono::nanoseconds) {});
    store->commit(transaction, index);
    return std::string{Result{result}.content()};
  }

  consul::RaftIndex indexes_of(std::string_view name) {
    const auto entry = config_entries::get(*store->snapshot(), "service-defaults", name);
    if (!entry) return {};
    return consul::decode_config_entry_head(entry->entry.bytes).value();
  }

  TemporaryStore store;
};

TEST_F(ConfigEntries, AreSetOnlyIfTheIndexIsRight) {
  const std::string yes{"\xc3"};
  const std::string no{"\xc2"};
  const std::string kind{"service-defaults"};
  EXPECT_EQ(apply_at(3, "upsert-cas", kind, service("web", 1)), no);
  EXPECT_EQ(apply_at(4, "upsert-cas", kind, service("web")), yes);
  EXPECT_EQ(apply_at(5, "upsert-cas", kind, service("web")), no);
  EXPECT_EQ(indexes_of("web"), (consul::RaftIndex{4, 4}));
  EXPECT_EQ(apply_at(6, "upsert-cas", kind, service("web", 4)), yes);
  EXPECT_EQ(indexes_of("web"), (consul::RaftIndex{4, 6}));
  EXPECT_EQ(apply_at(7, "upsert", kind, service("WEB", 99)), yes);
  EXPECT_EQ(indexes_of("web"), (consul::RaftIndex{4, 7}));
  EXPECT_EQ(get_index(*store->snapshot(), kConfigEntriesIndex), 7U);
}

TEST_F(ConfigEntries, AreDeletedOnlyIfTheIndexIsRight) {
  apply_at(3, "upsert", "service-defaults", service("web"));
  EXPECT_EQ(apply_at(4, "delete-cas", "service-defaults", service("web", 2)), "\xc2");
  EXPECT_EQ(indexes_of("web"), (consul::RaftIndex{3, 3}));
  EXPECT_EQ(apply_at(5, "delete-cas", "service-defaults", service("web", 3)), "\xc3");
  EXPECT_EQ(indexes_of("web"), consul::RaftIndex{});
}

TEST_F(ConfigEntries, MoveNoIndexWhenThereIsNothingToDelete) {
  apply_at(3, "upsert", "service-defaults", service("web"));
  EXPECT_EQ(apply_at(4, "delete", "service-defaults", service("none")), "\xc0");
  EXPECT_EQ(get_index(*store->snapshot(), kConfigEntriesIndex), 3U);
  EXPECT_EQ(apply_at(5, "delete", "service-defaults", service("Web")), "\xc0");
  EXPECT_EQ(get_index(*store->snapshot(), kConfigEntriesIndex), 5U);
  EXPECT_EQ(indexes_of("web"), consul::RaftIndex{});
}

TEST_F(ConfigEntries, AreListedByKindAndName) {
  apply_at(3, "upsert", "service-defaults", service("b"));
  apply_at(4, "upsert", "proxy-defaults", proxies("http"));
  apply_at(5, "upsert", "service-resolver", service("a"));
  apply_at(6, "upsert", "service-defaults", service("A"));
  std::vector<std::string> found;
  for (const auto& [kind, entry] : config_entries::list(*store->snapshot(), ""))
    found.push_back(kind + " " + consul::decode_config_entry_head(entry.bytes).value().name);
  EXPECT_EQ(
      found,
      (std::vector<std::string>{
          "proxy-defaults global",
          "service-defaults A",
          "service-defaults b",
          "service-resolver a"}));
  EXPECT_EQ(config_entries::list(*store->snapshot(), "service-defaults").size(), 2U);
}

TEST_F(ConfigEntries, KeepWhatIsInThem) {
  apply_at(9, "upsert", "proxy-defaults", proxies("http"));
  const auto entry = config_entries::get(*store->snapshot(), "proxy-defaults", "global");
  ASSERT_TRUE(entry);
  auto stored = consul::decode_proxy_defaults(entry->entry.bytes).value();
  EXPECT_EQ(stored.modify_index, 9U);
  stored.create_index = stored.modify_index = 0;
  EXPECT_EQ(stored, consul::decode_proxy_defaults(proxies("http").bytes).value());
}

TEST_F(ConfigEntries, LoseKeysThatNoFieldHas) {
  consul::Object entry{{}};
  msgpack::Writer writer{entry.bytes};
  writer.map(2);
  writer.unsigned_integer(7);
  writer.nil();
  writer.string("Name");
  writer.string("web");
  apply_at(9, "upsert", "service-defaults", entry);
  EXPECT_EQ(indexes_of("web"), (consul::RaftIndex{9, 9}));
}

TEST_F(ConfigEntries, StopTheStateMachineWhenTheyAreNone) {
  EXPECT_THROW(apply_at(3, "upsert", "nonsense", service("web")), Failure);
  EXPECT_THROW(
      apply_at(3, "upsert", "service-defaults", {{std::byte{0xa1}, std::byte{0x81}}}), Failure);
  EXPECT_EQ(
      apply_at(3, "nonsense", "service-defaults", service("web")),
      "invalid config entry operation type: nonsense");
}

} // namespace
} // namespace switchyard::catalog
