#include <switchyard/failure.hpp>

#include <plugins/catalog/machine/current.hpp>

#include <charconv>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <set>
#include <string_view>
#include <system_error>
#include <unistd.h>

namespace switchyard::catalog {
namespace {

constexpr std::string_view kStatePrefix = "state-";

bool make_durable(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return false;
  const auto synced = ::fsync(descriptor) == 0;
  ::close(descriptor);
  return synced;
}

std::set<std::string> states_in(const std::string& directory) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at{directory, error}, end; !error && at != end;
       at.increment(error)) {
    auto name = at->path().filename().string();
    if (name.starts_with(kStatePrefix)) names.insert(std::move(name));
  }
  if (error) throw Failure{SY_INVALID, "cannot read " + directory + ": " + error.message()};
  return names;
}

} // namespace

std::string open_current(const std::string& directory) {
  auto states = states_in(directory);
  std::string name;
  std::ifstream{directory + "/current"} >> name;
  if (!states.contains(name)) {
    if (states.size() > 1) {
      throw Failure{
          SY_INVALID,
          directory + "/current names none of the states beside it: write the name of the one that "
                      "counts into it"};
    }
    // A second one is made only beside the one that counts, and that goes only after it.
    name = states.empty() ? std::string{kStatePrefix} + "1" : *states.begin();
    write_current(directory, name);
  }
  states.erase(name);
  std::error_code left;
  for (const auto& other : states)
    std::filesystem::remove_all(directory + '/' + other, left);
  return name;
}

void write_current(const std::string& directory, const std::string& name) {
  const auto file = directory + "/current";
  const auto beside = file + ".new";
  std::ofstream out{beside};
  out << name << '\n';
  out.close();
  if (!out || !make_durable(beside) || ::rename(beside.c_str(), file.c_str()) != 0 ||
      !make_durable(directory))
    throw Failure{SY_CLOSED, "cannot write " + file};
}

std::uint64_t state_number(const std::string& name) {
  std::uint64_t number = 0;
  std::from_chars(name.data() + kStatePrefix.size(), name.data() + name.size(), number);
  return number;
}

std::string next_state(const std::string& name) {
  return std::string{kStatePrefix} + std::to_string(state_number(name) + 1);
}

} // namespace switchyard::catalog
