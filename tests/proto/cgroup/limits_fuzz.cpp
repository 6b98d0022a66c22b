// Whatever the files say, which follow each other with a bar between them, no limit is 0.
#include <proto/cgroup/limits.hpp>

#include <cstdlib>
#include <sstream>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::istringstream files{std::string{reinterpret_cast<const char*>(data), size}};
  const auto limits = switchyard::cgroup::own_limits([&](const std::string&) {
    std::string text;
    std::getline(files, text, '|');
    return text;
  });
  if (limits.processors == 0 || limits.memory == 0) std::abort();
  return 0;
}
