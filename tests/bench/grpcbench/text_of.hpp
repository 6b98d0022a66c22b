#pragma once

#include <fstream>
#include <iterator>
#include <string>

/// What is in a file; nothing when it cannot be read.
inline std::string text_of(const std::string& path) {
  std::ifstream file{path};
  return {std::istreambuf_iterator<char>{file}, {}};
}
