#include <switchyard/failure.hpp>

#include <plugins/catalog/archive/state_file.hpp>

#include <sys/statvfs.h>

#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <system_error>
#include <unistd.h>

namespace switchyard::catalog {
namespace {

[[noreturn]] void fail(const char* what) {
  throw Failure{SY_CLOSED, what + std::generic_category().message(errno)};
}

} // namespace

StateFile::StateFile(const std::string& directory) {
  auto name = directory + "/archive-XXXXXX";
  descriptor_ = ::mkostemp(name.data(), O_CLOEXEC);
  if (descriptor_ < 0) fail("a file for the state cannot be made: ");
  ::unlink(name.c_str());
}

StateFile::~StateFile() {
  ::close(descriptor_);
}

void StateFile::append(std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    const auto written =
        ::pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(size_));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) fail("the state cannot be written to a file: ");
    bytes = bytes.subspan(static_cast<std::size_t>(written));
    size_ += static_cast<std::uint64_t>(written);
  }
}

void StateFile::sync() const {
  if (::fdatasync(descriptor_) != 0) fail("the state cannot be written to a file: ");
}

std::uint64_t StateFile::room() const {
  struct statvfs disk = {};
  const auto known = ::fstatvfs(descriptor_, &disk) == 0 && disk.f_blocks != 0;
  return known ? std::uint64_t{disk.f_bavail} * disk.f_frsize : UINT64_MAX;
}

std::size_t StateFile::read(std::uint64_t offset, std::span<std::byte> into) const {
  std::size_t filled = 0;
  while (filled < into.size()) {
    const auto room = into.subspan(filled);
    const auto got =
        ::pread(descriptor_, room.data(), room.size(), static_cast<off_t>(offset + filled));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) fail("the state cannot be read from its file: ");
    if (got == 0) break;
    filled += static_cast<std::size_t>(got);
  }
  return filled;
}

} // namespace switchyard::catalog
