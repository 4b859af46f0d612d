#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Records recently invalidated keys with their invalidation time. Used to detect stale copies that a removal
// missed: copies in transit from RAM to a cold tier, and copies in memcached, where a delete can fail or
// arrive late.
//
// Only the last kMaxEntries keys are kept. Once an entry is discarded, any response from that time or earlier
// counts as possibly invalidated.
//
// Thread-safe; one lock per lookup, and none before the first removal.
class RecentRemovals {
 public:
  // Records an invalidation. `hash` is the hash of the primary cache key.
  void record_removal(std::uint64_t hash, std::int64_t now_s);
  // Returns true if the key was invalidated at or after `response_time_s`.
  //
  // Old invalidation records are discarded. If `with_forgotten` is true, also returns true for any response
  // that is no newer than a discarded record.
  bool was_removed_since(std::uint64_t hash, std::int64_t response_time_s, bool with_forgotten) const;

  // Returns the time of the key's invalidation, or nullopt if none is recorded.
  std::optional<std::int64_t> removal_time_s(std::uint64_t hash) const;

  static constexpr std::size_t kMaxEntries = 65536;

 private:
  struct Entry {
    std::uint64_t hash;
    std::int64_t time_s;
  };
  std::atomic<bool> has_any_{false};
  // Guards the recorded invalidations. Held for one key lookup. Lock order: after the SSD log's lock.
  mutable Mutex mutex_;
  std::unordered_map<std::uint64_t, std::int64_t> times_ GUARDED_BY(mutex_);
  std::deque<Entry> order_ GUARDED_BY(mutex_);
  std::int64_t forgotten_s_ GUARDED_BY(mutex_) = INT64_MIN;
};

// Returns the hash of the primary cache key in `key`. `key` is either a primary key or a key derived from
// one, such as a variant's or a slice's.
std::uint64_t primary_key_hash(std::string_view key);

}  // namespace meridian::edge
