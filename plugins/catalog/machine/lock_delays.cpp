#include <plugins/catalog/machine/lock_delays.hpp>
#include <plugins/catalog/state/sessions.hpp>
#include <proto/msgpack/reader.hpp>
#include <proto/msgpack/writer.hpp>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

namespace switchyard::catalog {
namespace {

constexpr std::size_t kSavedMax = 100'000;

std::filesystem::path file_in(const std::string& directory) {
  return std::filesystem::path{directory} / "lock-delays";
}

} // namespace

std::vector<std::byte> LockDelays::save(Clock::time_point now) const {
  const std::lock_guard lock{mutex_};
  std::vector<std::pair<std::string_view, std::chrono::nanoseconds>> left;
  for (const auto& [key, end] : ends_)
    if (end > now && left.size() < kSavedMax) left.emplace_back(key, end - now);
  std::vector<std::byte> saved;
  msgpack::Writer writer{saved};
  writer.map(static_cast<std::uint32_t>(left.size()));
  for (const auto& [key, delay] : left) {
    writer.string(key);
    writer.signed_integer(delay.count());
  }
  return saved;
}

void LockDelays::load(std::span<const std::byte> saved, Clock::time_point now) {
  msgpack::Reader reader{saved};
  const auto pairs = reader.map();
  const std::lock_guard lock{mutex_};
  for (std::uint32_t at = 0; at < pairs; ++at) {
    const auto key = reader.string();
    const std::chrono::nanoseconds delay{reader.signed_integer()};
    if (reader.progress() != msgpack::Progress::Good) return;
    if (delay > delay.zero() && delay <= sessions::kLockDelayMax)
      ends_[std::string{key}] = now + delay;
  }
}

// Not synced: what matters after a loss of power is over before the machine is back.
bool LockDelays::keep_in(const std::string& directory, Clock::time_point now) const {
  const auto saved = save(now);
  if (saved.size() == 1) return true; // an empty map
  std::ofstream out{file_in(directory), std::ios::binary};
  out.write(reinterpret_cast<const char*>(saved.data()), std::ssize(saved));
  out.close();
  return out.good();
}

bool LockDelays::take_from(const std::string& directory, Clock::time_point now) {
  std::ifstream in{file_in(directory), std::ios::binary};
  if (!in) return errno == ENOENT;
  const auto read = std::ostringstream{} << in.rdbuf(); // which takes what a read throws
  const auto saved = read.view();
  load(std::as_bytes(std::span{saved}), now);
  std::error_code stays; // and delays the same keys once more
  std::filesystem::remove(file_in(directory), stays);
  return read.good();
}

} // namespace switchyard::catalog
