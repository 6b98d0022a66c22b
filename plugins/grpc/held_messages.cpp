#include <plugins/grpc/held_messages.hpp>
#include <proto/cgroup/limits.hpp>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>
#include <unistd.h>

namespace switchyard::grpc {

std::uint64_t process_memory() {
  const auto memory = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                      static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const auto limits = cgroup::own_limits([](const std::string& path) {
    return (std::ostringstream{} << std::ifstream{path}.rdbuf()).str();
  });
  return std::min(memory, limits.memory);
}

std::uint64_t default_message_memory() {
  constexpr std::uint64_t kLeast = 256U << 20;
  constexpr std::uint64_t kPart = 4;
  return std::max(process_memory() / kPart, kLeast);
}

} // namespace switchyard::grpc
