#pragma once

#include <cstddef>
#include <cstdlib>

// A per-thread cache of small blocks in front of malloc(), for C libraries that accept an allocator. glibc
// caches only seven blocks of each size, but a multiplexed connection allocates for dozens of requests at
// once. All blocks come from malloc(), so realloc() works on them and any thread may free them. Sanitizers
// disable the cache.
namespace meridian {

void* allocate_cached_block(std::size_t bytes);
// Works like realloc(), but need not shrink a block.
void* grow_cached_block(void* block, std::size_t bytes);
void free_cached_block(void* block);

// The cache as an nghttp2_mem, nghttp3_mem or ngtcp2_mem.
template <class Allocator>
inline constexpr Allocator kCachedBlockAllocator = {
    nullptr, [](std::size_t bytes, void*) { return allocate_cached_block(bytes); },
    [](void* block, void*) { free_cached_block(block); },
    [](std::size_t count, std::size_t bytes, void*) { return std::calloc(count, bytes); },
    [](void* block, std::size_t bytes, void*) { return grow_cached_block(block, bytes); }};

}  // namespace meridian
