#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "lib/base/mutex.h"

namespace meridian {

// Estimates the miss ratio at other cache sizes. It measures LRU stack distances, in bytes, for a sample of
// keys. This is fixed-size SHARDS with its correction (Waldspurger et al., "Efficient MRC construction with
// SHARDS", FAST 2015).
//
// A key is sampled if its hash is below a threshold, which drops when the sample is full. Each sampled
// request is weighted to stand for the skipped ones. The weight of older requests is halved periodically.
//
// Thread-safe. Requests arrive through a MissRatioSampler, which takes the lock once per 16 sampled requests.
// With a million keys and 16384 samples, that is about once per thousand requests.
class MissRatioCurve {
 public:
  struct Sample {
    std::uint64_t hash = 0;  // hash of the cache key
    std::uint64_t bytes = 0;
  };
  // Uses at most `memory_bytes`, including its own size. If that is too little for a useful sample, sampling
  // is disabled.
  explicit MissRatioCurve(std::size_t memory_bytes);

  // Adds the samples drawn from `requests` requests, ignoring those whose hash is not below the threshold.
  // Returns the new threshold.
  std::uint64_t add_samples(std::span<const Sample> samples, std::uint64_t requests) EXCLUDES(mutex_);

  struct Point {
    std::uint64_t bytes = 0;
    double miss_ratio = 1;
  };
  struct Curve {
    double requests = 0;  // number of requests that the curve represents
    std::size_t samples = 0;
    double rate = 0;            // the share of keys that is sampled
    std::vector<Point> points;  // one per requested size, in order; empty until requests were seen
  };
  Curve estimate_miss_ratios(std::span<const std::uint64_t> sizes) const EXCLUDES(mutex_);
  std::size_t footprint_bytes() const;

  static constexpr std::size_t kMinSamples = 256;
  static constexpr std::size_t kMaxSamples = 16'384;
  // The histogram weights are halved after kHalveAfter * `max_samples_` sampled requests, so that old traffic
  // fades out.
  static constexpr std::size_t kHalveAfter = 64;

 private:
  static constexpr unsigned kStepsPerDoubling = 8;
  static constexpr unsigned kFirstDoubling = 12;  // log2 of the smallest histogram bucket (4 KiB)
  static constexpr unsigned kDoublings = 36;
  static constexpr std::size_t kSteps = std::size_t{kStepsPerDoubling} * kDoublings;
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};

  struct SampledKey {
    std::uint64_t hash = 0;
    std::uint64_t bytes = 0;
    std::uint32_t position = 0;  // 1-based position in order of last access
  };
  struct HeapEntry {
    std::uint64_t hash;
    std::uint32_t slot;
    bool operator<(const HeapEntry& other) const { return hash < other.hash; }
  };

  static std::size_t histogram_bucket(double bytes);
  static std::size_t bytes_per_sample();
  void record_access(const Sample& sample) REQUIRES(mutex_);
  void insert(const Sample& sample) REQUIRES(mutex_);
  // Evicts the sampled key with the highest hash and returns its slot.
  std::uint32_t evict_highest_hash() REQUIRES(mutex_);
  void halve_weights() REQUIRES(mutex_);
  void mark_most_recent(std::uint32_t slot, std::uint64_t bytes) REQUIRES(mutex_);
  void compact_positions() REQUIRES(mutex_);
  // fenwick_add() and fenwick_prefix_sum() maintain a Fenwick tree of object sizes, indexed by LRU position.
  // To subtract, add the negated value; it wraps around.
  void fenwick_add(std::uint32_t position, std::uint64_t bytes) REQUIRES(mutex_);
  std::uint64_t fenwick_prefix_sum(std::uint32_t position) const REQUIRES(mutex_);
  std::size_t find_table_slot(std::uint64_t hash) const REQUIRES(mutex_);
  void erase_from_table(std::size_t at) REQUIRES(mutex_);

  const std::size_t max_samples_;
  // Guards the sampled keys and weights. Held for one batch of 16 samples, and while a scrape reads the
  // curve.
  mutable Mutex mutex_;
  std::uint64_t threshold_ GUARDED_BY(mutex_);
  std::vector<SampledKey> sampled_keys_ GUARDED_BY(mutex_);
  std::vector<std::uint32_t> table_ GUARDED_BY(mutex_);  // open-addressing hash table of slot numbers
  std::vector<HeapEntry> by_hash_ GUARDED_BY(mutex_);    // max-heap of the sampled keys, ordered by hash
  std::vector<std::uint64_t> sums_ GUARDED_BY(mutex_);   // Fenwick tree of object sizes, in LRU order
  std::uint32_t last_position_ GUARDED_BY(mutex_) = 0;
  std::array<double, kSteps> weights_ GUARDED_BY(mutex_){};  // histogram of requests by stack distance
  double sampled_weight_ GUARDED_BY(mutex_) = 0;             // total weight of all sampled requests
  double requests_ GUARDED_BY(mutex_) = 0;
  std::size_t since_halved_ GUARDED_BY(mutex_) = 0;
};

// Samples one thread's requests and adds them to a MissRatioCurve in batches. Most requests cost one addition
// and one comparison. Not thread-safe.
class MissRatioSampler {
 public:
  explicit MissRatioSampler(MissRatioCurve& curve) : curve_(curve), threshold_(curve.add_samples({}, 0)) {}
  // Counts a request. Returns true if its key is sampled; the caller must then pass its size to add_sample().
  bool should_sample(std::uint64_t hash) {
    ++requests_;
    return hash < threshold_;
  }
  void add_sample(std::uint64_t hash, std::uint64_t bytes);
  // Returns true if the same key was passed in this tenth of a second. The caller may then omit the sample of
  // a hot object, and the curve counts the request as a hit at every size.
  bool is_recent_repeat(std::uint64_t hash, std::int64_t now_ms) {
    const auto stamp =
        static_cast<std::uint32_t>(hash / kRecentKeys + static_cast<std::uint64_t>(now_ms / 100));
    return std::exchange(recent_stamps_[hash % kRecentKeys], stamp) == stamp;
  }

 private:
  static constexpr std::size_t kBatch = 16;
  static constexpr std::size_t kRecentKeys = 4096;

  MissRatioCurve& curve_;
  std::uint64_t threshold_;
  std::uint64_t requests_ = 0;
  std::size_t count_ = 0;
  std::array<MissRatioCurve::Sample, kBatch> batch_;
  std::vector<std::uint32_t> recent_stamps_ = std::vector<std::uint32_t>(kRecentKeys);
};

}  // namespace meridian
