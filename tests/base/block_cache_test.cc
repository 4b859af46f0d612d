#include "lib/base/block_cache.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include <cstdlib>
#include <set>

namespace meridian {
namespace {

TEST(BlockCache, ReusedBlocksAreLargeEnough) {
  for (std::size_t bytes = 1; bytes < 2000; ++bytes) {
    free_cached_block(std::malloc(bytes));
    void* const block = allocate_cached_block(bytes + 1);
    EXPECT_GT(::malloc_usable_size(block), bytes);
    free_cached_block(block);
  }
}

TEST(BlockCache, LiveBlocksAreDistinctAfterTheCacheOverflows) {
  for (int round = 0; round < 2; ++round) {
    std::set<void*> blocks;
    for (int i = 0; i < 200; ++i) EXPECT_TRUE(blocks.insert(allocate_cached_block(100)).second);
    for (void* const block : blocks) free_cached_block(block);
  }
}

}  // namespace
}  // namespace meridian
