#include "footprint.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <link.h>
#include <malloc.h>
#include <string>
#include <utility>

namespace switchyard::grpc::test {
namespace {

std::size_t entries(const char* directory) {
  std::size_t count = 0;
  for ([[maybe_unused]] const auto& entry : std::filesystem::directory_iterator{directory})
    ++count;
  return count;
}

/// How many threads are ours, and how many of gRPC's pools; these are known by their names.
std::pair<std::size_t, std::size_t> count_threads() {
  constexpr std::array kPools{
      "grpc_global_tim", "default-executo", "resolver-execut", "event_engine", "timer_manager"};
  std::size_t ours = 0;
  std::size_t pooled = 0;
  for (const auto& task : std::filesystem::directory_iterator{"/proc/self/task"}) {
    std::string name;
    if (!(std::ifstream{task.path() / "comm"} >> name)) continue; // it has ended
    ++(std::ranges::count(kPools, name) > 0 ? pooled : ours);
  }
  return {ours, pooled};
}

/// proc(5), /proc/[pid]/status.
std::size_t kilobytes_resident() {
  std::ifstream status{"/proc/self/status"};
  for (std::string word; status >> word;) {
    std::size_t kilobytes = 0;
    if (word == "VmRSS:" && status >> kilobytes) return kilobytes;
  }
  return 0;
}

} // namespace

Footprint Footprint::now() {
  const auto [threads, pooled] = count_threads();
  ::malloc_trim(0);
  return {
      kilobytes_resident(),
      ::mallinfo2().uordblks / 1024,
      threads,
      pooled,
      entries("/proc/self/fd")};
}

std::size_t objects_mapped(std::string_view prefix) {
  auto counted = std::pair{prefix, std::size_t{0}};
  ::dl_iterate_phdr(
      [](dl_phdr_info* object, std::size_t, void* context) {
        auto& [begin, count] = *static_cast<decltype(counted)*>(context);
        if (std::string_view{object->dlpi_name}.starts_with(begin)) ++count;
        return 0;
      },
      &counted);
  return counted.second;
}

} // namespace switchyard::grpc::test
