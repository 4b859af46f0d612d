#include "lib/base/block_cache.h"

#include <malloc.h>

#include <array>
#include <cstdlib>

namespace meridian {
namespace {

constexpr std::size_t kBlockClassBytes = 64;
constexpr std::size_t kBlockClasses = 24;
#ifdef MERIDIAN_SANITIZED
constexpr bool kCachesBlocks = false;
#else
constexpr bool kCachesBlocks = true;
#endif

struct CachedBlockStack {
  ~CachedBlockStack() {
    while (count > 0) std::free(blocks[--count]);
  }
  std::size_t count = 0;
  std::array<void*, 64> blocks{};
};

// The blocks at index N have at least N * kBlockClassBytes bytes. All stacks together hold about 1 MiB at
// most.
thread_local std::array<CachedBlockStack, kBlockClasses> cached_blocks;

}  // namespace

void* allocate_cached_block(std::size_t bytes) {
  if (!kCachesBlocks || bytes < kBlockClassBytes || bytes > (kBlockClasses - 1) * kBlockClassBytes)
    return std::malloc(bytes);
  const std::size_t index = (bytes + kBlockClassBytes - 1) / kBlockClassBytes;
  CachedBlockStack& stack = cached_blocks[index];
  return stack.count > 0 ? stack.blocks[--stack.count] : std::malloc(index * kBlockClassBytes);
}

void free_cached_block(void* block) {
  if (block == nullptr) return;
  const std::size_t index = kCachesBlocks ? ::malloc_usable_size(block) / kBlockClassBytes : 0;
  if (index == 0 || index >= kBlockClasses) return std::free(block);
  CachedBlockStack& stack = cached_blocks[index];
  if (stack.count == stack.blocks.size()) return std::free(block);
  stack.blocks[stack.count++] = block;
}

}  // namespace meridian
