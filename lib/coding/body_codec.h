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
  kFast,  // takes a few milliseconds per 100 KB
  kBest,  // smallest output; takes up to one second per body
};

// Compresses and decompresses whole bodies, reusing the library contexts between calls. Output is
// deterministic. Calls are too slow for an event loop. Not thread-safe.
class BodyCodec {
 public:
  BodyCodec();
  ~BodyCodec();
  BodyCodec(const BodyCodec&) = delete;
  BodyCodec& operator=(const BodyCodec&) = delete;

  // Compresses `plain` with kGzip, kBrotli or kZstd. Returns nullopt if out of memory.
  std::optional<std::string> encode(Coding coding, CompressionEffort effort, std::string_view plain);
  // Compresses with the dcz coding: a header with the SHA-256 of `dictionary`, then a zstd frame.
  std::optional<std::string> encode_delta(CompressionEffort effort, std::string_view plain,
                                          std::string_view dictionary);
  // Decompresses a body. Returns nullopt unless the result is exactly `plain_bytes` long.
  std::optional<std::string> decode(Coding coding, std::string_view coded, std::size_t plain_bytes);

 private:
  struct LibraryContexts;
  const std::unique_ptr<LibraryContexts> contexts_;
};

}  // namespace meridian::coding
