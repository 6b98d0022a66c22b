#include <host/file/new_file.hpp>

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>

namespace switchyard::host {
namespace {

namespace fs = std::filesystem;

class NewFile : public testing::Test {
protected:
  NewFile() { dir_ = mkdtemp(dir_.data()); }

  ~NewFile() override { fs::remove_all(dir_); }

  [[nodiscard]] std::string read() const {
    std::ifstream input{path()};
    return {std::istreambuf_iterator<char>{input}, {}};
  }

  [[nodiscard]] std::string path() const { return dir_ + "/file"; }

  /// How many names the directory holds: a temporary one must not stay.
  [[nodiscard]] auto names() const {
    return std::distance(fs::directory_iterator{dir_}, fs::directory_iterator{});
  }

  std::string dir_ = "/tmp/switchyard-file-XXXXXX";
};

TEST_F(NewFile, HasItsBytesAndItsMode) {
  for (const mode_t mode : {0600u, 0644u}) {
    fs::remove(path());
    ASSERT_TRUE(write_file(path(), "text", mode, Existing::Replace));

    struct stat status {};

    ASSERT_EQ(stat(path().c_str(), &status), 0);
    EXPECT_EQ(status.st_mode & 07777u, mode);
    EXPECT_EQ(read(), "text");
    EXPECT_EQ(names(), 1);
  }
}

TEST_F(NewFile, KeepsOrReplacesTheOneThatIsThere) {
  ASSERT_TRUE(write_file(path(), "old", 0600, Existing::Keep));
  const auto kept = write_file(path(), "new", 0600, Existing::Keep);
  ASSERT_FALSE(kept);
  EXPECT_EQ(kept.error(), boost::system::errc::file_exists);
  EXPECT_EQ(read(), "old");
  EXPECT_EQ(names(), 1);

  fs::permissions(path(), fs::perms{0640}); // as an operator has set it for the service's group
  ASSERT_TRUE(write_file(path(), "new", 0600, Existing::Replace));
  EXPECT_EQ(read(), "new");
  EXPECT_EQ(fs::status(path()).permissions(), fs::perms{0640});
  EXPECT_EQ(names(), 1);
}

TEST_F(NewFile, IsNotReplacedWhenAnotherOfItsSetCannotBeWritten) {
  ASSERT_TRUE(write_file(path(), "old", 0600, Existing::Keep));
  const FileToWrite files[] = {{path(), "new", 0600}, {dir_ + "/none/other", "new", 0600}};
  EXPECT_EQ(write_files(files, Existing::Replace).error().path, files[1].path);
  EXPECT_EQ(read(), "old");
  EXPECT_EQ(names(), 1);
}

TEST_F(NewFile, IsNotLeftWhenAnotherOfItsSetIsThere) {
  ASSERT_TRUE(write_file(path(), "old", 0600, Existing::Keep));
  const FileToWrite files[] = {{dir_ + "/other", "new", 0600}, {path(), "new", 0600}};
  EXPECT_EQ(write_files(files, Existing::Keep).error().error, boost::system::errc::file_exists);
  EXPECT_EQ(read(), "old");
  EXPECT_EQ(names(), 1);

  ASSERT_TRUE(write_files(files, Existing::Replace));
  EXPECT_EQ(read(), "new");
  EXPECT_EQ(names(), 2);
}

TEST_F(NewFile, OfAWriterThatWasKilledIsRemovedAndNothingElse) {
  for (const auto& name : {path(), path() + ".backup"})
    ASSERT_TRUE(write_file(name, "old", 0600, Existing::Keep));
  const auto dies_writing = [this] {
    const rlimit nothing{};
    setrlimit(RLIMIT_CORE, &nothing);
    setrlimit(RLIMIT_FSIZE, &nothing);
    std::signal(SIGXFSZ, SIG_DFL);
    static_cast<void>(write_file(path(), "new", 0600, Existing::Replace));
  };
  EXPECT_EXIT(dies_writing(), testing::KilledBySignal(SIGXFSZ), "");
  ASSERT_EQ(names(), 3);

  remove_unfinished(path());
  EXPECT_EQ(names(), 2);
  EXPECT_EQ(read(), "old");
  EXPECT_TRUE(fs::exists(path() + ".backup"));
}

TEST_F(NewFile, SaysWhyItCannotBeWritten) {
  EXPECT_EQ(
      write_file(dir_ + "/none/file", "x", 0600, Existing::Replace).error(),
      boost::system::errc::no_such_file_or_directory);
  fs::create_directory(path());
  EXPECT_EQ(
      write_file(path(), "x", 0600, Existing::Replace).error(),
      boost::system::errc::is_a_directory);
  EXPECT_EQ(names(), 1);
}

TEST_F(NewFile, DirectoriesAreTheirOwnersWhateverTheUmask) {
  const auto before = ::umask(0);
  for (const auto* below : {"/a/b", "/a/b", "/c//d/", "/e/.", "/f/../g"}) {
    EXPECT_TRUE(make_directories(dir_ + below)) << below;
    EXPECT_EQ(fs::status(dir_ + below).permissions(), fs::perms{0755}) << below;
  }
  ::umask(before);
  EXPECT_EQ(fs::status(dir_ + "/a").permissions(), fs::perms{0755});
}

TEST_F(NewFile, NoDirectoryIsMadeWhereAFileIs) {
  ASSERT_TRUE(write_file(path(), "x", 0600, Existing::Keep));
  for (const auto* below : {"", "/a/b"})
    EXPECT_EQ(make_directories(path() + below).error(), boost::system::errc::not_a_directory);
}

} // namespace
} // namespace switchyard::host
