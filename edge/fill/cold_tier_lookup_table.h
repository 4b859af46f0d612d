#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "edge/fill/fill.h"
#include "lib/base/mutex.h"

namespace meridian::edge {

// The running cold-tier lookups of all workers, by key, so that concurrent requests for a key cause one
// lookup. Each lookup has an entry in a short list; the fill that notifies other requests is created when the
// first of them joins. Entries are compared by key hash only: a request that receives another key's object
// detects that, and only loses a little time. Thread-safe and sharded.
class ColdTierLookupTable {
 public:
  // Returns the fill to wait for if a lookup of the key is running. Otherwise returns nullptr and registers
  // the caller's lookup under `ticket` until finish_lookup(). A lookup that began before the primary key's
  // last invalidation (`generation`, see FillTable) is not joined. `dispatcher` belongs to the caller's
  // worker.
  std::shared_ptr<Fill> join_or_register_lookup(std::uint64_t hash, std::uint32_t generation,
                                                FillDispatcher& dispatcher, const void* ticket);
  // Unregisters a finished lookup. Returns the fill that notifies the waiting requests, or nullptr if none
  // wait.
  std::shared_ptr<Fill> finish_lookup(std::uint64_t hash, const void* ticket);

 private:
  static constexpr std::size_t kShards = 64;
  struct Entry {
    std::uint64_t hash;
    const void* ticket;
    FillDispatcher* dispatcher;
    std::uint32_t generation;
    std::shared_ptr<Fill> fill;
  };
  struct alignas(64) Shard {
    // Guards one shard of the running cold-tier lookups. Held while an entry is found, added or removed.
    Mutex mutex;
    std::vector<Entry> entries GUARDED_BY(mutex);
  };
  Shard& shard_for_hash(std::uint64_t hash) { return shards_[(hash >> 56U) % kShards]; }

  std::array<Shard, kShards> shards_;
};

}  // namespace meridian::edge
