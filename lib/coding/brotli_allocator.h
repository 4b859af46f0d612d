#pragma once

#include <cstddef>
#include <vector>

namespace meridian::coding {

// Allocator that reuses the memory of one brotli encoder for the next. The library cannot reset an encoder,
// and fresh memory costs more than compressing a small body. Not thread-safe; must outlive the encoders that
// use it.
class BrotliAllocator {
 public:
  // `max_bytes` limits the total size of the cached free blocks.
  explicit BrotliAllocator(std::size_t max_bytes) : max_bytes_(max_bytes) {}
  ~BrotliAllocator();
  BrotliAllocator(const BrotliAllocator&) = delete;
  BrotliAllocator& operator=(const BrotliAllocator&) = delete;

  // Allocation callbacks for BrotliEncoderCreateInstance(). `self` points to a BrotliAllocator.
  static void* allocate(void* self, std::size_t bytes);
  static void deallocate(void* self, void* memory);

 private:
  struct CachedBlock {
    void* memory;
    std::size_t bytes;
  };
  const std::size_t max_bytes_;
  std::size_t cached_bytes_ = 0;
  std::vector<CachedBlock> cached_blocks_;  // cached free blocks, oldest first
};

}  // namespace meridian::coding
