#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "edge/fill/fill.h"
#include "lib/base/mutex.h"

namespace meridian::edge {

// The running recalls of all workers, by key, so that the cold tiers are never asked twice at once for one
// key. A recall takes an entry in a short list; the fill that informs further requests is made when the first
// of them joins. Entries are compared by the key's hash alone: a request that gets the object of another key
// notices the difference, and has only lost a little time. Thread-safe; sharded.
class ColdTierLookupTable {
 public:
  // The fill to wait for when a recall of the key runs. Empty: none runs, and the caller begins one now,
  // under this ticket, until end(). `generation` is that of the primary key (see FillTable): a recall that
  // began before the last invalidation is not joined. `board` is that of the caller's worker.
  std::shared_ptr<Fill> join_or_begin(std::uint64_t hash, std::uint32_t generation,
                                      FillDispatcher& dispatcher, const void* ticket);
  // The recall has ended. Returns the fill that tells the requests that wait; empty: there are none.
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
    // Guards one shard of the keys that cold tiers are being asked for. Held while an entry is found, added
    // or removed.
    Mutex mutex;
    std::vector<Entry> entries GUARDED_BY(mutex);
  };
  Shard& shard_of(std::uint64_t hash) { return shards_[(hash >> 56U) % kShards]; }

  std::array<Shard, kShards> shards_;
};

}  // namespace meridian::edge
