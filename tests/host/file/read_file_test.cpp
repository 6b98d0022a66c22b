#include <host/file/new_file.hpp>
#include <host/file/read_directory.hpp>
#include <host/file/read_file.hpp>

#include <gtest/gtest.h>

#include <cerrno>
#include <filesystem>

namespace switchyard::host {
namespace {

class ReadFile : public testing::Test {
protected:
  ReadFile() { dir_ = mkdtemp(dir_.data()); }

  ~ReadFile() override { std::filesystem::remove_all(dir_); }

  [[nodiscard]] std::string with(const std::string& bytes) const {
    auto path = dir_ + "/file";
    EXPECT_TRUE(write_file(path, bytes, 0600, Existing::Replace));
    return path;
  }

  std::string dir_ = "/tmp/switchyard-file-XXXXXX";
};

TEST_F(ReadFile, GivesAllUpToItsLimit) {
  for (const std::size_t size : {0U, 1U, 16'384U, 100'000U}) {
    const std::string bytes(size, '\0');
    EXPECT_EQ(read_file(with(bytes), size).value(), bytes);
    EXPECT_EQ(read_file(with(bytes + '.'), size).error().value(), EFBIG);
  }
  EXPECT_EQ(read_file("/dev/zero", 100'000).error().value(), EFBIG);
}

TEST_F(ReadFile, SaysWhyNot) {
  EXPECT_EQ(read_file(dir_ + "/none").error().value(), ENOENT);
  EXPECT_EQ(read_file(dir_).error().value(), EISDIR);
  EXPECT_EQ(read_file("/proc/self/mem").error().value(), EIO); // nothing is mapped at 0
}

TEST_F(ReadFile, ListsWhatADirectoryHas) {
  EXPECT_TRUE(read_directory(dir_).empty());
  const auto file = with("text");
  EXPECT_EQ(read_directory(dir_), std::vector{std::filesystem::directory_entry{file}});
  EXPECT_TRUE(read_directory(file).empty());
}

} // namespace
} // namespace switchyard::host
