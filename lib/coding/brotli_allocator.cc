#include "lib/coding/brotli_allocator.h"

#include <malloc.h>

#include <algorithm>
#include <cstdlib>

namespace meridian::coding {
namespace {

// Smaller blocks are not cached, because malloc() already reuses them cheaply.
constexpr std::size_t kMinCachedBytes = std::size_t{32} << 10U;

}  // namespace

BrotliAllocator::~BrotliAllocator() {
  for (const CachedBlock& kept : cached_blocks_) std::free(kept.memory);
}

void* BrotliAllocator::allocate(void* self, std::size_t bytes) {
  BrotliAllocator& own = *static_cast<BrotliAllocator*>(self);
  const auto found = std::find_if(
      own.cached_blocks_.begin(), own.cached_blocks_.end(),
      [bytes](const CachedBlock& kept) { return kept.bytes >= bytes && kept.bytes / 2 <= bytes; });
  if (found == own.cached_blocks_.end()) return std::malloc(bytes);
  void* const memory = found->memory;
  own.cached_bytes_ -= found->bytes;
  own.cached_blocks_.erase(found);
  return memory;
}

void BrotliAllocator::deallocate(void* self, void* memory) {
  BrotliAllocator& own = *static_cast<BrotliAllocator*>(self);
  const std::size_t bytes = memory == nullptr ? 0 : malloc_usable_size(memory);
  if (bytes < kMinCachedBytes || bytes > own.max_bytes_) return std::free(memory);
  own.cached_blocks_.push_back({memory, bytes});
  own.cached_bytes_ += bytes;
  while (own.cached_bytes_ > own.max_bytes_) {
    own.cached_bytes_ -= own.cached_blocks_.front().bytes;
    std::free(own.cached_blocks_.front().memory);
    own.cached_blocks_.erase(own.cached_blocks_.begin());
  }
}

}  // namespace meridian::coding
