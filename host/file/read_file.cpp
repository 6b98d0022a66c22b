#include <host/file/read_file.hpp>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>

namespace switchyard::host {

boost::system::result<std::string> read_file(const std::string& path, std::size_t bytes_max) {
  const auto failure = [](int error) {
    return boost::system::error_code{error, boost::system::system_category()};
  };
  const auto close = [](std::FILE* opened) { std::fclose(opened); };
  const std::unique_ptr<std::FILE, decltype(close)> file{std::fopen(path.c_str(), "re")};
  if (!file) return failure(errno);
  std::string text;
  std::array<char, 16'384> piece{};
  while (std::feof(file.get()) == 0) {
    const auto got = std::fread(piece.data(), 1, piece.size(), file.get());
    if (std::ferror(file.get()) != 0) return failure(errno);
    if (got > bytes_max - text.size()) return failure(EFBIG);
    text.append(piece.data(), got);
  }
  return text;
}

} // namespace switchyard::host
