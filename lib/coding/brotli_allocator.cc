#include "lib/coding/brotli_allocator.h"

#include <malloc.h>

#include <algorithm>
#include <cstdlib>

namespace meridian::coding {
namespace {

// Smaller blocks are not cached, because malloc() already reuses them cheaply.
constexpr std::size_t kMinKeptBytes = std::size_t{32} << 10U;

}  // namespace

BrotliAllocator::~BrotliAllocator() {
  for (const CachedBlock& kept : kept_) std::free(kept.memory);
}

void* BrotliAllocator::allocate(void* self, std::size_t bytes) {
  BrotliAllocator& own = *static_cast<BrotliAllocator*>(self);
  const auto found = std::find_if(own.kept_.begin(), own.kept_.end(), [bytes](const CachedBlock& kept) {
    return kept.bytes >= bytes && kept.bytes / 2 <= bytes;
  });
  if (found == own.kept_.end()) return std::malloc(bytes);
  void* const memory = found->memory;
  own.kept_bytes_ -= found->bytes;
  own.kept_.erase(found);
  return memory;
}

void BrotliAllocator::deallocate(void* self, void* memory) {
  BrotliAllocator& own = *static_cast<BrotliAllocator*>(self);
  const std::size_t bytes = memory == nullptr ? 0 : malloc_usable_size(memory);
  if (bytes < kMinKeptBytes || bytes > own.max_bytes_) return std::free(memory);
  own.kept_.push_back({memory, bytes});
  own.kept_bytes_ += bytes;
  while (own.kept_bytes_ > own.max_bytes_) {
    own.kept_bytes_ -= own.kept_.front().bytes;
    std::free(own.kept_.front().memory);
    own.kept_.erase(own.kept_.begin());
  }
}

}  // namespace meridian::coding
