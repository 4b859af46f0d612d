#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstdint>
#include <optional>

namespace meridian::edge {

// A histogram of recent latencies, from 64 us to a minute in steps of a quarter of a power of two. When the
// counts reach a limit they are halved, so that older latencies count less. Any thread, no locks: concurrent
// calls may lose a count or halve twice, which changes a percentile only slightly.
class LatencySketch {
 public:
  static constexpr std::uint32_t kMinSamples = 32;
  static constexpr std::uint32_t kMaxSamples = 2048;

  void add(std::int64_t took_us) {
    counts_[bucket_index(took_us)].fetch_add(1, std::memory_order_relaxed);
    if (samples_.fetch_add(1, std::memory_order_relaxed) + 1 >= kMaxSamples) halve_counts();
  }
  // Returns the latency at quantile `share`, rounded up to a bucket boundary, or nullopt if there are too few
  // samples.
  std::optional<std::int64_t> percentile_us(double share) const {
    std::uint64_t total = 0;
    for (const auto& count : counts_) total += count.load(std::memory_order_relaxed);
    if (total < kMinSamples) return std::nullopt;
    const double wanted = share * static_cast<double>(total);
    std::uint64_t seen = 0;
    for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) {
      seen += counts_[bucket].load(std::memory_order_relaxed);
      if (static_cast<double>(seen) >= wanted) return bucket_upper_bound_us(bucket);
    }
    return bucket_upper_bound_us(kBuckets - 1);
  }

 private:
  static constexpr unsigned kFirstBit = 6;  // the first bucket ends at 2^6 = 64 microseconds
  static constexpr std::size_t kBuckets = 80;

  static std::size_t bucket_index(std::int64_t took_us) {
    const auto us = static_cast<std::uint64_t>(std::max<std::int64_t>(took_us, 1));
    const auto bit = static_cast<unsigned>(std::bit_width(us)) - 1;
    if (bit < kFirstBit) return 0;
    const std::uint64_t quarter = (us >> (bit - 2)) & 3U;
    return std::min<std::size_t>((bit - kFirstBit) * 4 + quarter + 1, kBuckets - 1);
  }
  // Returns the exclusive upper bound of a bucket, in microseconds.
  static std::int64_t bucket_upper_bound_us(std::size_t bucket) {
    const std::size_t power = kFirstBit + bucket / 4;
    return static_cast<std::int64_t>((std::uint64_t{4} + bucket % 4) << (power - 2));
  }
  void halve_counts() {
    std::uint32_t total = 0;
    for (auto& count : counts_) {
      const std::uint32_t half = count.load(std::memory_order_relaxed) / 2;
      count.store(half, std::memory_order_relaxed);
      total += half;
    }
    samples_.store(total, std::memory_order_relaxed);
  }

  std::array<std::atomic<std::uint32_t>, kBuckets> counts_{};
  std::atomic<std::uint32_t> samples_{0};
};

}  // namespace meridian::edge
