#pragma once

#include <cstddef>
#include <vector>

namespace meridian::coding {

// Keeps the memory of one brotli encoder for the next. The library cannot reset an encoder, and fresh memory
// costs more than compressing a small body. On one thread; must outlive the encoders that use it.
class BrotliAllocator {
 public:
  // `most_bytes`: of memory that no encoder uses.
  explicit BrotliAllocator(std::size_t max_bytes) : max_bytes_(max_bytes) {}
  ~BrotliAllocator();
  BrotliAllocator(const BrotliAllocator&) = delete;
  BrotliAllocator& operator=(const BrotliAllocator&) = delete;

  // For BrotliEncoderCreateInstance(), with a BrotliMemory as `self`.
  static void* allocate(void* self, std::size_t bytes);
  static void deallocate(void* self, void* memory);

 private:
  struct CachedBlock {
    void* memory;
    std::size_t bytes;
  };
  const std::size_t max_bytes_;
  std::size_t kept_bytes_ = 0;
  std::vector<CachedBlock> kept_;  // oldest first
};

}  // namespace meridian::coding
