#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/coding/coding.h"

namespace meridian::coding {

enum class CompressionEffort : std::uint8_t {
  kFast,  // some milliseconds for 100 KB
  kBest,  // up to a second for one body
};

// Compresses and decompresses whole bodies, and keeps the libraries' states between calls. Calls take too
// long for an event loop. The same input gives the same bytes. On one thread.
class BodyCodec {
 public:
  BodyCodec();
  ~BodyCodec();
  BodyCodec(const BodyCodec&) = delete;
  BodyCodec& operator=(const BodyCodec&) = delete;

  // `coding` is kGzip, kBrotli or kZstd. Returns nothing if memory is short.
  std::optional<std::string> encode(Coding coding, CompressionEffort effort, std::string_view plain);
  // The coding dcz: a header with the SHA-256 of `dictionary`, and a zstd frame.
  std::optional<std::string> encode_delta(CompressionEffort effort, std::string_view plain,
                                          std::string_view dictionary);
  // Reverses encode(). Returns nothing unless the result has exactly `plain_bytes`.
  std::optional<std::string> decode(Coding coding, std::string_view coded, std::size_t plain_bytes);

 private:
  struct LibraryContexts;
  const std::unique_ptr<LibraryContexts> states_;
};

}  // namespace meridian::coding
