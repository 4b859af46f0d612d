#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace meridian {

// Remembers recently evicted objects as 16-bit fingerprints. Each bucket is a small FIFO queue in one cache
// line; set_limit() sets the total number of entries. About one lookup in 65536 / kWays is a false positive,
// which merely admits an object to the main queue. Not thread-safe.
class GhostQueue {
 public:
  static constexpr std::size_t kWays = 32;

  // Sets the number of entries to retain. The table grows by doubling and never shrinks.
  void set_limit(std::size_t entries);
  void add(std::uint64_t hash);
  // Removes the object's fingerprint. Returns true if it was present.
  bool test_and_remove(std::uint64_t hash);
  std::size_t footprint_bytes() const { return buckets_.capacity() * sizeof(Bucket); }

 private:
  // Fingerprints, newest first; 0 marks an empty slot.
  struct alignas(64) Bucket {
    std::array<std::uint16_t, kWays> fingerprints{};
  };
  static std::uint16_t make_fingerprint(std::uint64_t hash);
  Bucket& bucket_for_hash(std::uint64_t hash) { return buckets_[hash & (buckets_.size() - 1)]; }

  std::vector<Bucket> buckets_;  // hash buckets; their number is zero or a power of two
  std::size_t ways_ = 0;         // number of fingerprint slots used in each bucket, at most kWays
};

}  // namespace meridian
