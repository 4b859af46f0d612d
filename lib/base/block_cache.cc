#include "lib/base/block_cache.h"

#include <malloc.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

namespace meridian {
namespace {

constexpr std::size_t kBlockClassBytes = 64;
constexpr std::size_t kBlockClasses = 24;
constexpr std::size_t kMaxBytesPerBlockClass = 64 << 10;
#ifdef MERIDIAN_SANITIZED
constexpr bool kCachesBlocks = false;
#else
constexpr bool kCachesBlocks = true;
#endif

// A list of free blocks, each of which begins with the address of the next.
class CachedBlockStack {
 public:
  ~CachedBlockStack() {
    while (count_ > 0) std::free(pop());
  }
  std::size_t count() const { return count_; }
  void push(void* block) {
    *static_cast<void**>(block) = std::exchange(top_, block);
    ++count_;
  }
  void* pop() {
    --count_;
    return std::exchange(top_, *static_cast<void**>(top_));
  }

 private:
  void* top_ = nullptr;
  std::size_t count_ = 0;
};

// The blocks at index N have at least N * kBlockClassBytes bytes.
thread_local std::array<CachedBlockStack, kBlockClasses> cached_blocks;

}  // namespace

void* allocate_cached_block(std::size_t bytes) {
  if (!kCachesBlocks || bytes < kBlockClassBytes || bytes > (kBlockClasses - 1) * kBlockClassBytes)
    return std::malloc(bytes);
  const std::size_t index = (bytes + kBlockClassBytes - 1) / kBlockClassBytes;
  CachedBlockStack& stack = cached_blocks[index];
  return stack.count() > 0 ? stack.pop() : std::malloc(index * kBlockClassBytes);
}

void* grow_cached_block(void* block, std::size_t bytes) {
  // nghttp3 doubles a buffer from 32 bytes for each response head.
  constexpr std::size_t kFirstBytes = 256;
  if (!kCachesBlocks) return std::realloc(block, bytes);
  if (block == nullptr) return allocate_cached_block(std::max(bytes, kFirstBytes));
  return bytes <= ::malloc_usable_size(block) ? block : std::realloc(block, bytes);
}

void free_cached_block(void* block) {
  if (block == nullptr) return;
  const std::size_t index = kCachesBlocks ? ::malloc_usable_size(block) / kBlockClassBytes : 0;
  if (index == 0 || index >= kBlockClasses) return std::free(block);
  CachedBlockStack& stack = cached_blocks[index];
  if (stack.count() * index * kBlockClassBytes >= kMaxBytesPerBlockClass) return std::free(block);
  stack.push(block);
}

}  // namespace meridian
