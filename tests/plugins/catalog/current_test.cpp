#include <switchyard/failure.hpp>

#include <plugins/catalog/machine/current.hpp>

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <string>

namespace switchyard::catalog {
namespace {

TEST(CurrentState, IsNeverRemovedForWhatTheFileSays) {
  namespace fs = std::filesystem;
  using Names = std::set<std::string>;

  const struct {
    const char* current; ///< null: there is no such file
    Names states;
    std::string counts; ///< empty: refused
  } cases[] = {
      {nullptr, {}, "state-1"},
      {"state-2\n", {"state-2", "state-3"}, "state-2"},
      {"state-3\n", {"state-2", "state-3"}, "state-3"},
      {"", {"state-2"}, "state-2"},
      {nullptr, {"state-2"}, "state-2"},
      {"state-6\n", {"state-2"}, "state-2"},
      {"", {"state-2", "state-3"}, ""},
      {"state-6\n", {"state-2", "state-3"}, ""},
  };

  for (const auto& [current, states, counts] : cases) {
    SCOPED_TRACE(testing::PrintToString(current) + testing::PrintToString(states));
    auto directory = (fs::temp_directory_path() / "sy-current-XXXXXX").string();
    ASSERT_NE(::mkdtemp(directory.data()), nullptr);
    for (const auto& name : states)
      fs::create_directory(directory + '/' + name);
    if (current != nullptr) std::ofstream{directory + "/current"} << current;

    if (counts.empty()) {
      EXPECT_THROW(static_cast<void>(open_current(directory)), Failure);
    } else {
      EXPECT_EQ(open_current(directory), counts);
      std::string written;
      std::ifstream{directory + "/current"} >> written;
      EXPECT_EQ(written, counts);
    }
    for (const auto& name : states)
      EXPECT_EQ(fs::exists(directory + '/' + name), counts.empty() || name == counts) << name;
    fs::remove_all(directory);
  }
}

} // namespace
} // namespace switchyard::catalog
