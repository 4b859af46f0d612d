#pragma once

#include <array>
#include <cstddef>
#include <new>

namespace meridian {

// Base class that gives T a per-thread free list. Meant for per-request objects over 1 KB, a size that
// malloc() does not cache. Disabled under sanitizers, so that use-after-free is detected.
template <class T, std::size_t kDepth = 32>
class FreeListAllocated {
 public:
  static void* operator new(std::size_t size) {
    FreeList& blocks = free_list_;
    if (size != sizeof(T) || blocks.count == 0) return ::operator new(size);
    return blocks.all[--blocks.count];
  }
  static void operator delete(void* block, std::size_t size) {
    FreeList& blocks = free_list_;
    if (size != sizeof(T) || blocks.count == kMaxFreeBlocks) return ::operator delete(block);
    blocks.all[blocks.count++] = block;
  }

 private:
#ifdef MERIDIAN_SANITIZED
  static constexpr std::size_t kMaxFreeBlocks = 0;
#else
  static constexpr std::size_t kMaxFreeBlocks = kDepth;
#endif
  struct FreeList {
    ~FreeList() {
      while (count > 0) ::operator delete(all[--count]);
    }
    std::array<void*, kMaxFreeBlocks> all = {};
    std::size_t count = 0;
  };
  static inline thread_local FreeList free_list_;
};

}  // namespace meridian
