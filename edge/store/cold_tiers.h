#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "edge/purge/purge_index.h"
#include "edge/store/recent_removals.h"
#include "edge/store/removal_feed.h"
#include "edge/tiers/memcached/hot_objects.h"
#include "edge/tiers/memcached/server_pool.h"
#include "edge/tiers/ram_tier.h"
#include "edge/tiers/ssd/ssd_tier.h"
#include "lib/base/mutex.h"

namespace meridian::edge {

// A slice from RAM in the form that SSD stores: as chunks of the same fill that its head belongs to.
struct SliceForSsd {
  SsdChunkedObject large;
  std::uint64_t begin = 0;
  std::vector<SharedBytes> body;
};
// Empty: SSD has all of it, or does not have the head, without which nobody would find the slice.
std::optional<SliceForSsd> prepare_slice_for_ssd(const SsdTier& ssd, const Object& slice);

// The tiers behind RAM (SSD, memcached), shared by all workers. Either may be missing. SSD may be added
// later, when another process has released its file or the disk works again. Any thread.
class ColdTiers {
 public:
  // Before the workers run.
  void set_memcached(std::unique_ptr<memcached::ServerPool> pool, unsigned after_hits) {
    hot_.emplace(pool->options().max_object_bytes, after_hits);
    memcached_ = std::move(pool);
  }
  // The index by which everything that is kept is judged. To be set before anything is stored.
  void set_purge_index(PurgeIndex& purges) { purges_ = &purges; }
  PurgeIndex* purges() const { return purges_; }
  // Notes that the configuration has an SSD tier, which is not open yet. Call this before the workers run.
  void expect_ssd() { expects_ssd_ = true; }
  // Call this once; the workers get the tier by Store::use_ssd(). First removes the keys that were removed
  // while the tier was not open. False: more was removed than this class remembers, so the tier is not used;
  // the caller must open it again with an empty file.
  [[nodiscard]] bool set_ssd(std::unique_ptr<SsdTier> ssd) EXCLUDES(missed_mutex_);

  SsdTier* ssd() const { return ssd_.load(std::memory_order_acquire); }
  memcached::ServerPool* memcached() const { return memcached_.get(); }
  // Only with memcached servers.
  memcached::HotObjectTracker& hot_objects() { return *hot_; }
  RecentRemovals& removals() { return removals_; }
  RemovalFeed& removal_feed() { return removal_feed_; }

  // The copy that SSD has under the key with this hash is removed, or out of date: also when the tier is not
  // open yet.
  void remove_from_ssd(std::uint64_t hash) EXCLUDES(missed_mutex_);
  // The same for a key that this process has changed, so that another process which uses the tier is notified
  // too. `hash` is hash_of_key(key).
  void invalidate_on_ssd(std::uint64_t hash, std::string_view key) EXCLUDES(missed_mutex_) {
    removal_feed_.add(key);
    remove_from_ssd(hash);
  }

  // Whether a hard purge applies to the object.
  bool is_hard_purged(const Object& object) const;

  // Takes an object that RAM has evicted; see RamTier::Options::on_evict.
  void on_ram_eviction(const RamTier& ram, const RamTier::Evicted& evicted);

  // Each missed removal takes 8 bytes.
  static constexpr std::size_t kMaxMissedRemovals = 1 << 20;

 private:
  std::unique_ptr<SsdTier> owned_ssd_;
  std::atomic<SsdTier*> ssd_{nullptr};
  std::unique_ptr<memcached::ServerPool> memcached_;
  std::optional<memcached::HotObjectTracker> hot_;
  RecentRemovals removals_;
  RemovalFeed removal_feed_;
  PurgeIndex* purges_ = nullptr;
  bool expects_ssd_ = false;
  // Guards the keys that were removed while the SSD tier was not open. Held while one key is noted.
  Mutex missed_mutex_;
  // Hashes of the keys that were removed while the SSD tier was not open.
  std::vector<std::uint64_t> missed_ GUARDED_BY(missed_mutex_);
  bool missed_too_many_ GUARDED_BY(missed_mutex_) = false;
};

}  // namespace meridian::edge
