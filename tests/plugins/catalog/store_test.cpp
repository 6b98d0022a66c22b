#include "store.hpp"

#include <switchyard/failure.hpp>

#include <plugins/catalog/store/key.hpp>
#include <plugins/catalog/store/while_open.hpp>

#include <gtest/gtest.h>
#include <tests/full_disk.hpp>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <future>
#include <map>
#include <random>
#include <vector>

namespace switchyard::catalog {
namespace {

using Keys = std::vector<std::string>;

Keys keys_below(const Reader& reader, std::string_view prefix) {
  Keys keys;
  reader.scan(prefix, [&](std::string_view key, std::string_view) {
    keys.emplace_back(key);
    return true;
  });
  return keys;
}

TEST(Key, PutsPartsApart) {
  EXPECT_NE(Key(Table::Checks, {"a"}, "bc").bytes(), Key(Table::Checks, {"ab"}, "c").bytes());
  EXPECT_EQ(Key(Table::Checks, {"a"}, "b").bytes(), (std::string{"ha\0b", 4}));
}

TEST(Key, KeepsTheOrderOfIndexes) {
  EXPECT_LT(encode_index(255), encode_index(256));
  EXPECT_EQ(decode_index(encode_index(0x0102030405060708)), 0x0102030405060708U);
  EXPECT_EQ(decode_index("short"), 0U);
}

TEST(Store, ShowsWhatWasCommittedAndNothingBefore) {
  TemporaryStore store;
  const auto before = store->snapshot();
  auto transaction = store->begin();
  transaction.put("kb", "2");
  transaction.put("ka", "1");
  std::string record;
  EXPECT_TRUE(transaction.get("ka", record));
  EXPECT_FALSE(store->snapshot()->get("ka", record));
  EXPECT_EQ(store->commit(transaction, 7), (Keys{"kb", "ka"}));
  EXPECT_FALSE(before->get("ka", record));
  EXPECT_TRUE(store->snapshot()->get("ka", record));
  EXPECT_EQ(record, "1");
  EXPECT_EQ(keys_below(*store->snapshot(), "k"), (Keys{"ka", "kb"}));
  EXPECT_EQ(before->index(), 0U);
  EXPECT_EQ(store->applied(), 7U);
}

TEST(Store, ScansAPrefixFromAKeyOn) {
  TemporaryStore store;
  store.apply(1, [](Transaction& transaction) {
    for (const char* key : {"j", "ka", "kb", "kb\xff", "l"})
      transaction.put(key, "");
  });
  EXPECT_EQ(keys_below(*store->snapshot(), "kb"), (Keys{"kb", "kb\xff"}));
  Keys keys;
  store->snapshot()->scan("k", "kaa", [&](std::string_view key, std::string_view) {
    keys.emplace_back(key);
    return keys.size() < 1;
  });
  EXPECT_EQ(keys, Keys{"kb"});
}

TEST(Transaction, GoesBackToAMark) {
  TemporaryStore store;
  store.apply(1, [](Transaction& transaction) { transaction.put("ka", "old"); });
  auto transaction = store->begin();
  transaction.put("kb", "kept");
  transaction.mark();
  transaction.put("ka", "new");
  transaction.erase("kb");
  EXPECT_EQ(keys_below(transaction, "k"), Keys{"ka"});
  transaction.undo();
  std::string record;
  EXPECT_TRUE(transaction.get("ka", record));
  EXPECT_EQ(record, "old");
  EXPECT_EQ(keys_below(transaction, "k"), (Keys{"ka", "kb"}));
  EXPECT_EQ(store->commit(transaction, 2), Keys{"kb"});
}

TEST(Transaction, ReadsWhatAMapWouldWhateverIsUndoneOrDropped) {
  using Records = std::map<std::string, std::string>;
  TemporaryStore store;
  Records committed;
  std::mt19937 random{1};
  for (std::uint64_t index = 1; index <= 300; ++index) {
    auto transaction = store->begin();
    auto records = committed;
    for (int command = 0; command < 3; ++command) {
      const auto marked = records;
      transaction.mark();
      for (int step = 0; step < 6; ++step) {
        const auto key = "k" + std::to_string(random() % 5);
        const auto choice = random() % 6;
        if (choice < 2) {
          const auto padding = random() % 4 == 0 ? RecentRecords::kEachBytesMax : 0;
          records[key] = std::to_string(random()).append(padding, ' ');
          transaction.put(key, records[key]);
        } else if (choice == 2) {
          records.erase(key);
          transaction.erase(key);
        } else {
          std::string record;
          ASSERT_EQ(transaction.get(key, record), records.contains(key)) << index;
          ASSERT_TRUE(!records.contains(key) || record == records[key]) << index;
        }
      }
      if (random() % 3 != 0) {
        transaction.keep();
      } else {
        transaction.undo();
        records = marked;
      }
    }
    if (random() % 4 == 0) continue;
    store->commit(transaction, index);
    committed = records;
  }
}

TEST(Transaction, AndATrialBesideItSeeNothingOfEachOther) {
  TemporaryStore store;
  store.apply(1, [](Transaction& transaction) { transaction.put("ka", "old"); });
  auto transaction = store->begin();
  auto trial = store->trial();
  std::string record;
  ASSERT_TRUE(transaction.get("ka", record));
  transaction.put("ka", "new");
  ASSERT_TRUE(trial.get("ka", record));
  EXPECT_EQ(record, "old");
  trial.put("ka", "tried");
  ASSERT_TRUE(transaction.get("ka", record));
  EXPECT_EQ(record, "new");
}

TEST(RecentRecords, KeepsNoMoreThanItsLimits) {
  RecentRecords recent;
  recent.add("large", std::string(RecentRecords::kEachBytesMax, ' '));
  EXPECT_EQ(recent.find("large"), nullptr);
  const std::string record(1024, ' ');
  const auto count = RecentRecords::kBytesMax / record.size();
  recent.add("first", "");
  for (std::size_t round = 0; round < count; ++round)
    recent.replace("first", record);
  ASSERT_NE(recent.find("first"), nullptr);
  for (std::size_t number = 1; number <= count; ++number)
    recent.add(std::to_string(number), record);
  EXPECT_EQ(recent.find("first"), nullptr);
  EXPECT_NE(recent.find(std::to_string(count)), nullptr);
}

TEST(Store, KeepsTheIndexOfCommandsThatChangeNothing) {
  std::atomic<std::uint64_t> durable = 0;
  TemporaryStore store{[&](std::uint64_t index) { durable = index; }};
  store.apply(1, [](Transaction& transaction) { transaction.put("ka", "1"); });
  store.apply(2, [](Transaction&) {});
  const auto second = store->snapshot();
  EXPECT_EQ(second->index(), 2U);
  store->flush_and_wait();
  EXPECT_EQ(durable, 2U);
  store.apply(3, [](Transaction&) {});
  store->flush_and_wait();
  EXPECT_EQ(durable, 3U) << "with nothing else to flush";
  store.apply(4, [](Transaction& transaction) { transaction.erase("ka"); });
  EXPECT_EQ(keys_below(*second, "k"), Keys{"ka"});
}

TEST(Store, HasThatIndexAgainAfterItWasClosed) {
  TemporaryStore store;
  store.apply(7, [](Transaction&) {});
  store.reopen();
  EXPECT_EQ(store->applied(), 7U);
}

// RocksDB would complain, and then sleep for all of swap.pause.
TEST(Store, TriesNoFlushIntoADirectoryThatWasMovedAway) {
  TemporaryStore around;
  around.reopen([](const std::string& directory) {
    std::atomic<int> complaints = 0;
    {
      Store store{directory + "/state", {}, [&](std::string_view) { ++complaints; }};
      auto changes = store.begin();
      changes.put("ka", "1");
      store.commit(changes, 1);
      std::filesystem::rename(directory + "/state", directory + "/damaged");
    }
    EXPECT_EQ(complaints, 0);
  });
}

TEST(Store, FailsOnAFullDiskAndOpensAgainWhenThereIsRoom) {
  TemporaryStore store;
  store.apply(1, [](Transaction& transaction) { transaction.put("ka", "1"); });
  store->flush_and_wait();
  store.apply(2, [](Transaction& transaction) { transaction.put("kb", "2"); });
  {
    const FullDisk full;
    EXPECT_THROW(store->flush_and_wait(), Failure);
    EXPECT_EQ(keys_below(*store->snapshot(), "k"), (Keys{"ka", "kb"}));
    EXPECT_THROW(store.reopen(), Failure);
  }
  store.reopen();
  EXPECT_EQ(store->applied(), 1U);
  EXPECT_EQ(keys_below(*store->snapshot(), "k"), Keys{"ka"});
}

TEST(Store, TellsOfAFlushThatNobodyWaitsFor) {
  std::promise<std::uint64_t> durable;
  auto told = durable.get_future();
  TemporaryStore store{[&](std::uint64_t index) { durable.set_value(index); }};
  store.apply(3, [](Transaction& transaction) { transaction.put("ka", "1"); });
  store->flush();
  ASSERT_EQ(told.wait_for(std::chrono::minutes{1}), std::future_status::ready);
  EXPECT_EQ(told.get(), 3U);
}

TEST(Store, TellsWhatIsDurableAndHasItAgain) {
  std::atomic<std::uint64_t> durable = 0;
  TemporaryStore store{[&](std::uint64_t index) { durable = index; }};
  store.apply(3, [](Transaction& transaction) { transaction.put("ka", "1"); });
  store.apply(5, [](Transaction& transaction) { transaction.put("kb", "2"); });
  EXPECT_EQ(durable, 0U);
  store->flush_and_wait();
  EXPECT_EQ(durable, 5U);
  store.apply(6, [](Transaction& transaction) { transaction.erase("ka"); });
  EXPECT_EQ(durable, 5U);
  EXPECT_EQ(store->durable(), 5U);
  store.reopen();
  EXPECT_EQ(durable, 6U);
  EXPECT_EQ(store->durable(), 6U);
  EXPECT_EQ(store->applied(), 6U);
  EXPECT_EQ(keys_below(*store->snapshot(), "k"), Keys{"kb"});
}

/// Writes keys below "k" into several files of one level, and returns the middle one.
std::string middle_of_many_files(const std::string& directory) {
  rocksdb::Options options;
  options.target_file_size_base = 50'000;
  options.compression = rocksdb::kNoCompression;
  rocksdb::DB* opened = nullptr;
  EXPECT_TRUE(rocksdb::DB::Open(options, directory, &opened).ok());
  const std::unique_ptr<rocksdb::DB> rocks{opened};
  for (int round = 0; round < 2; ++round) { // one file alone would only be moved
    for (int number = 1000; number < 1400; ++number)
      EXPECT_TRUE(rocks->Put({}, "k" + std::to_string(number), std::string(1000, 'x')).ok());
    EXPECT_TRUE(rocks->Flush({}).ok());
  }
  EXPECT_TRUE(rocks->CompactRange({}, nullptr, nullptr).ok());
  std::vector<rocksdb::LiveFileMetaData> files;
  rocks->GetLiveFilesMetaData(&files);
  EXPECT_GT(files.size(), 2U);
  std::ranges::sort(files, {}, &rocksdb::LiveFileMetaData::smallestkey);
  return directory + files.at(files.size() / 2).name;
}

TEST(Store, TakesNoFileThatCannotBeBegunForTheEndOfAScan) {
  TemporaryStore store;
  store.reopen([](const std::string& directory) {
    std::fstream{middle_of_many_files(directory)}.seekp(100) << "damage";
  });
  EXPECT_THROW(keys_below(*store->snapshot(), "k"), Failure);
  EXPECT_THROW(keys_below(store->trial(), "k"), Failure);
  EXPECT_NE(store->damage(), "");
}

TEST(Store, IsNotMadeAnewOverItsRecords) {
  TemporaryStore store;
  store.apply(3, [](Transaction& transaction) { transaction.put("ka", "1"); });
  store.reopen([](const std::string& directory) {
    std::filesystem::rename(directory + "/CURRENT", directory + "/aside");
    for (int start = 0; start < 2; ++start)
      EXPECT_THROW(Store(directory, {}, [](std::string_view) {}), Failure);
    std::filesystem::rename(directory + "/aside", directory + "/CURRENT");
  });
  EXPECT_EQ(keys_below(*store->snapshot(), "k"), Keys{"ka"});
}

TEST(Store, IsFlushedAndClosedByWhoAsksForItAndNotByItsLastReader) {
  std::atomic<std::uint64_t> durable = 0;
  TemporaryStore store{[&](std::uint64_t index) { durable = index; }};
  store.apply(3, [](Transaction& transaction) { transaction.put("ka", "1"); });
  auto reader = store->snapshot();
  auto unread = store->close();
  EXPECT_EQ(durable, 3U);
  store.reopen([&](const std::string& directory) {
    EXPECT_EQ(keys_below(*reader, "k"), Keys{"ka"});
    EXPECT_EQ(unread.wait_for(std::chrono::seconds{0}), std::future_status::timeout);
    reader.reset();
    EXPECT_THROW(Store(directory, {}, [](std::string_view) {}), Failure) << "it is still open";
    unread.get().reset();
  });
  EXPECT_EQ(store->applied(), 3U);
}

TEST(Store, KeepsNothingOfChangesThatAreGivenUp) {
  TemporaryStore store;
  store.apply(1, [](Transaction& transaction) { transaction.put("ka", "1"); });
  std::string record;
  const auto give_up = [&](const std::function<void(Changes&, const std::string&)>& each) {
    auto changes = store->begin([] { throw Failure{SY_CANCELLED, "a swap waits"}; });
    changes.get("ka", record); // now it is among the recent ones
    changes.put("ka", "2");
    for (int number = 0; number < 1000; ++number)
      each(changes, "k" + std::to_string(number));
  };
  EXPECT_THROW(give_up([&](auto& changes, auto& key) { changes.get(key, record); }), Failure);
  EXPECT_THROW(give_up([](auto& changes, auto& key) { keys_below(changes, key); }), Failure);
  EXPECT_THROW(give_up([](auto& changes, auto& key) { changes.put(key, ""); }), Failure);
  EXPECT_THROW(give_up([](auto& changes, auto& key) { changes.erase(key); }), Failure);
  ASSERT_TRUE(store->begin().get("ka", record));
  EXPECT_EQ(record, "1");
  EXPECT_EQ(keys_below(*store->snapshot(), "k"), Keys{"ka"});
}

TEST(WhileOpen, GivesLongReadsOfEitherKindUp) {
  constexpr std::size_t kKeys = 1000;
  TemporaryStore store;
  store.apply(1, [](Transaction& transaction) {
    for (std::size_t number = 0; number < kKeys; ++number)
      transaction.put("k" + std::to_string(number), "v");
  });
  const auto one_by_one = [](const Reader& state) {
    std::string record;
    for (std::size_t number = 0; number < kKeys; ++number)
      state.get("k" + std::to_string(number), record);
  };
  bool open = true;
  const WhileOpen scanned{store->snapshot(), [&] { return open; }};
  const WhileOpen asked{store->snapshot(), [&] { return open; }};
  EXPECT_EQ(keys_below(scanned, "k").size(), kKeys);
  one_by_one(asked);
  EXPECT_FALSE(scanned.given_up() || asked.given_up());

  open = false;
  EXPECT_THROW(keys_below(scanned, "k"), Failure);
  EXPECT_THROW(one_by_one(asked), Failure);
  EXPECT_TRUE(scanned.given_up() && asked.given_up());
  open = true;
  EXPECT_THROW(keys_below(scanned, "none"), Failure) << "a reader may have missed the first";
}

TEST(WhileOpen, LooksSoonerBetweenLargeRecords) {
  TemporaryStore store;
  store.apply(1, [](Transaction& transaction) {
    for (const auto* key : {"k1", "k2", "k3", "k4"})
      transaction.put(key, std::string(512 * 1024, 'v'));
  });
  const auto closed = [] { return false; };
  EXPECT_THROW(keys_below(WhileOpen{store->snapshot(), closed}, "k"), Failure);
  const WhileOpen asked{store->snapshot(), closed};
  std::string record;
  EXPECT_THROW(for (int times = 0; times < 4; ++times) asked.get("k1", record), Failure);
}

} // namespace
} // namespace switchyard::catalog
