#include <plugins/catalog/machine/lock_delays.hpp>

#include <gtest/gtest.h>

#include <filesystem>

namespace switchyard::catalog {
namespace {

using namespace std::chrono_literals;

const LockDelays::Clock::time_point kNow{1h};

std::vector<std::byte> bytes(std::string_view text) {
  const auto view = std::as_bytes(std::span{text});
  return {view.begin(), view.end()};
}

TEST(LockDelays, EndByThemselves) {
  LockDelays delays;
  delays.add("a", 15s, kNow);
  EXPECT_TRUE(delays.has("a", kNow + 14s));
  EXPECT_FALSE(delays.has("a", kNow + 15s));
  EXPECT_FALSE(delays.has("b", kNow));
}

TEST(LockDelays, GoOnInTheNextVersion) {
  LockDelays delays;
  delays.add("a", 15s, kNow);
  delays.add("gone", 1s, kNow);
  LockDelays next;
  next.add("b", 5s, kNow);
  next.load(delays.save(kNow + 10s), kNow + 10s);
  EXPECT_TRUE(next.has("a", kNow + 14s));
  EXPECT_FALSE(next.has("a", kNow + 15s));
  EXPECT_FALSE(next.has("gone", kNow));
  EXPECT_TRUE(next.has("b", kNow + 4s));
}

TEST(LockDelays, TellAFileThatCannotBeReadFromNone) {
  std::string directory = std::filesystem::temp_directory_path() / "catalog-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  LockDelays delays;
  EXPECT_TRUE(delays.take_from(directory, kNow));
  delays.add("a", 15s, kNow);
  EXPECT_TRUE(delays.keep_in(directory, kNow));
  EXPECT_TRUE(delays.take_from(directory, kNow));
  std::filesystem::create_directory(directory + "/lock-delays");
  EXPECT_FALSE(delays.take_from(directory, kNow));
  std::filesystem::remove_all(directory);
}

TEST(LockDelays, TakeWhatCanBeReadOfAnotherVersion) {
  const struct {
    const char* what;
    std::string_view saved;
    bool has;
  } kCases[] = {
      {"nothing, as of a version that hands over none", {}, false},
      {"1 s",
       {"\x81\xa1"
        "a\xd2\x3b\x9a\xca\x00",
        8},
       true},
      {"longer than any",
       {"\x81\xa1"
        "a\xcf\x7f\xff\xff\xff\xff\xff\xff\xff",
        12},
       false},
      {"the past",
       "\x81\xa1"
       "a\xff",
       false},
      {"cut after one of two",
       {"\x82\xa1"
        "a\xd2\x3b\x9a\xca\x00\xa1",
        9},
       true},
      {"no map", "\x01", false}};

  for (const auto& c : kCases) {
    LockDelays delays;
    delays.load(bytes(c.saved), kNow);
    EXPECT_EQ(delays.has("a", kNow), c.has) << c.what;
  }
}

} // namespace
} // namespace switchyard::catalog
