#pragma once

#include <cstddef>

// A per-thread cache of small blocks in front of malloc(), for C libraries that accept an allocator. glibc
// caches only seven blocks of each size, but a multiplexed connection allocates for dozens of requests at
// once. All blocks come from malloc(), so realloc() works on them and any thread may free them. Sanitizers
// disable the cache.
namespace meridian {

void* allocate_cached_block(std::size_t bytes);
void free_cached_block(void* block);

}  // namespace meridian
