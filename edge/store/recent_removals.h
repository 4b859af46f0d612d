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

// The keys that were invalidated recently at this edge, with the time. Detects copies that a removal has
// missed: one on its way from RAM to a cold tier, or one in memcached, where a removal can fail or arrive
// late. Remembers the last kMost keys. Every response that is as old as a forgotten removal counts as
// possibly removed. Thread-safe; one lock, held for a lookup, and none before the first removal.
class RecentRemovals {
 public:
  // `hash` is of the primary key.
  void record_removal(std::uint64_t hash, std::int64_t now_s);
  // Whether a response that came at that time was invalidated since, exactly or (`with_forgotten`) perhaps.
  bool was_removed_since(std::uint64_t hash, std::int64_t response_time_s, bool with_forgotten) const;

  // The time of the invalidation, if it is remembered.
  std::optional<std::int64_t> removal_time_s(std::uint64_t hash) const;

  static constexpr std::size_t kMaxEntries = 65536;

 private:
  struct Entry {
    std::uint64_t hash;
    std::int64_t time_s;
  };
  std::atomic<bool> has_any_{false};
  // Guards the latest invalidations. Held for one lookup by key. The SSD log asks under its own lock.
  mutable Mutex mutex_;
  std::unordered_map<std::uint64_t, std::int64_t> times_ GUARDED_BY(mutex_);
  std::deque<Entry> order_ GUARDED_BY(mutex_);
  std::int64_t forgotten_s_ GUARDED_BY(mutex_) = INT64_MIN;
};

// The hash of the primary key that a key of the store belongs to: itself, that of its variants, of its parts.
std::uint64_t primary_key_hash(std::string_view key);

}  // namespace meridian::edge
