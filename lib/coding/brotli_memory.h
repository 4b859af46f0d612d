#pragma once

#include <cstddef>
#include <vector>

namespace meridian::coding {

// Keeps the memory of one brotli encoder for the next. The library cannot reset an encoder, and fresh memory
// costs more than compressing a small body. On one thread; must outlive the encoders that use it.
class BrotliMemory {
 public:
  // `most_bytes`: of memory that no encoder uses.
  explicit BrotliMemory(std::size_t most_bytes) : most_bytes_(most_bytes) {}
  ~BrotliMemory();
  BrotliMemory(const BrotliMemory&) = delete;
  BrotliMemory& operator=(const BrotliMemory&) = delete;

  // For BrotliEncoderCreateInstance(), with a BrotliMemory as `self`.
  static void* take(void* self, std::size_t bytes);
  static void give(void* self, void* memory);

 private:
  struct Kept {
    void* memory;
    std::size_t bytes;
  };
  const std::size_t most_bytes_;
  std::size_t kept_bytes_ = 0;
  std::vector<Kept> kept_;  // oldest first
};

}  // namespace meridian::coding
