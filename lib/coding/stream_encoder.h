#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "lib/coding/coding.h"

namespace meridian::coding {

// Compresses bodies incrementally, one at a time, with a fast level and a small window. Reuses its memory
// between bodies. Use from one thread at a time.
class StreamEncoder {
 public:
  // Creates an encoder for `coding`, which must be kGzip, kBrotli or kZstd.
  static std::unique_ptr<StreamEncoder> create(Coding coding);
  virtual ~StreamEncoder() = default;
  StreamEncoder(const StreamEncoder&) = delete;
  StreamEncoder& operator=(const StreamEncoder&) = delete;

  // Resets the encoder for a new body. Returns false if out of memory.
  [[nodiscard]] virtual bool begin_body() = 0;
  // Compresses `plain`, appends the output to `to` and flushes, so that all input so far can be decoded.
  // Returns false if out of memory, which leaves the body corrupt.
  [[nodiscard]] virtual bool write(std::string_view plain, bool is_last, std::string& to) = 0;

 protected:
  StreamEncoder() = default;
};

}  // namespace meridian::coding
