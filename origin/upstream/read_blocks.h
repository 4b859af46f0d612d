#pragma once

#include <cstddef>
#include <utility>

#include "lib/base/bytes.h"

namespace meridian::upstream {

// The unused rest of a block that responses are read into, behind what was read before.
struct ReadBuffer {
  Ref<Block> block;
  std::size_t used = 0;  // bytes at the start that slices may refer to

  char* write_ptr() { return block->data() + used; }
  std::size_t free_bytes() const { return block ? block->capacity() - used : 0; }
};

// One worker's block between responses: a connection takes it to read and gives it back when it holds no
// unread bytes. Small responses follow one another in one block without a copy or an allocation; a block is
// only replaced when slices of it are still in use and little of it is left. On one loop.
class ReadBufferPool {
 public:
  // A stalled client holds two blocks: 128 KiB with all other memory.
  static constexpr std::size_t kBlockBytes = 56 * 1024;
  // With less room than this, too many small reads would be needed.
  static constexpr std::size_t kMinFreeBytes = 16 * 1024;

  ReadBuffer acquire() { return ensure_free_space(std::exchange(spare_, ReadBuffer())); }
  void recycle(ReadBuffer buffer) {
    if (buffer.free_bytes() >= spare_.free_bytes()) spare_ = std::move(buffer);
  }
  // Returns the same room if it is large enough, otherwise a new one. A block that no slice refers to is
  // reused from its start.
  static ReadBuffer ensure_free_space(ReadBuffer buffer) {
    if (buffer.block && buffer.block->unique()) buffer.used = 0;
    if (buffer.free_bytes() < kMinFreeBytes) buffer = ReadBuffer{Block::allocate(kBlockBytes), 0};
    return buffer;
  }

 private:
  ReadBuffer spare_;
};

}  // namespace meridian::upstream
