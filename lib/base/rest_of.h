#pragma once

#include <array>
#include <istream>
#include <string>

namespace meridian {

// Reads a stream to its end. After an error, as when the file is a folder, `stream.bad()` is true;
// std::istreambuf_iterator would throw there.
inline std::string rest_of(std::istream& stream) {
  std::string text;
  std::array<char, 4096> piece{};
  while (stream) {
    stream.read(piece.data(), piece.size());
    text.append(piece.data(), static_cast<std::size_t>(stream.gcount()));
  }
  return text;
}

}  // namespace meridian
