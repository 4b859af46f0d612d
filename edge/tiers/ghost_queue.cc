#include "edge/tiers/ghost_queue.h"

#include <algorithm>

namespace meridian {

std::uint16_t GhostQueue::make_fingerprint(std::uint64_t hash) {
  // Use the high bits, because the low bits select the bucket. 0 is reserved for empty slots.
  return static_cast<std::uint16_t>(std::max<std::uint64_t>(hash >> 48U, 1));
}

void GhostQueue::set_limit(std::size_t entries) {
  if (buckets_.empty() && entries > 0) buckets_.resize(1);
  while (entries > buckets_.size() * kWays) {
    // After doubling, a key of bucket i maps to bucket i or i + old. Its fingerprint does not tell which, so
    // copy each bucket to its new twin. The copy in the wrong bucket matches nothing and ages out.
    const std::size_t old = buckets_.size();
    buckets_.resize(2 * old);
    std::copy_n(buckets_.begin(), old, buckets_.begin() + static_cast<std::ptrdiff_t>(old));
  }
  ways_ = buckets_.empty() ? 0 : (entries + buckets_.size() - 1) / buckets_.size();
}

void GhostQueue::add(std::uint64_t hash) {
  if (ways_ == 0) return;
  auto& prints = bucket_for_hash(hash).fingerprints;
  std::copy_backward(prints.begin(), prints.begin() + static_cast<std::ptrdiff_t>(ways_ - 1),
                     prints.begin() + static_cast<std::ptrdiff_t>(ways_));
  prints[0] = make_fingerprint(hash);
}

bool GhostQueue::test_and_remove(std::uint64_t hash) {
  if (ways_ == 0) return false;
  auto& prints = bucket_for_hash(hash).fingerprints;
  const auto end = prints.begin() + static_cast<std::ptrdiff_t>(ways_);
  const auto found = std::find(prints.begin(), end, make_fingerprint(hash));
  if (found == end) return false;
  std::copy(found + 1, end, found);
  *(end - 1) = 0;
  return true;
}

}  // namespace meridian
