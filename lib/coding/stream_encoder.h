#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "lib/coding/coding.h"

namespace meridian::coding {

// Compresses one body after the other, each piece by piece, with a fast level and a small window. Keeps its
// memory from body to body. On one thread at a time.
class StreamEncoder {
 public:
  // `coding` is kGzip, kBrotli or kZstd.
  static std::unique_ptr<StreamEncoder> create(Coding coding);
  virtual ~StreamEncoder() = default;
  StreamEncoder(const StreamEncoder&) = delete;
  StreamEncoder& operator=(const StreamEncoder&) = delete;

  // Begins a body; nothing of an earlier one remains. Returns false if memory is short.
  [[nodiscard]] virtual bool begin_body() = 0;
  // Appends output to `to`, and flushes: the output so far decodes to all input so far. Returns false if
  // memory is short; the body is broken then.
  [[nodiscard]] virtual bool write(std::string_view plain, bool is_last, std::string& to) = 0;

 protected:
  StreamEncoder() = default;
};

}  // namespace meridian::coding
