#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

// A per-thread counter outside ThreadCounters, for metrics whose labels depend on the configuration. Only the
// owning thread writes; any thread may read.
namespace meridian::stats {

class CounterCell {
 public:
  void add(std::uint64_t n) {
    value_.store(value_.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  }
  std::uint64_t read() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> value_{0};
};

// A histogram summed over threads: one non-cumulative count per bucket, plus an overflow bucket.
template <class Buckets>
struct HistogramTotals {
  std::array<std::uint64_t, Buckets::kBounds.size() + 1> counts{};
  std::uint64_t sum = 0;

  std::uint64_t count() const {
    std::uint64_t all = 0;
    for (const std::uint64_t each : counts) all += each;
    return all;
  }
};

template <class Buckets>
class HistogramCells {
 public:
  // Records a histogram sample. `value` is in the same unit as the bucket bounds, as for
  // ThreadCounters::observe().
  void observe(std::int64_t value) {
    value = std::max<std::int64_t>(value, 0);
    std::size_t bucket = 0;
    while (bucket < Buckets::kBounds.size() && value > Buckets::kBounds[bucket]) ++bucket;
    counts_[bucket].add(1);
    sum_.add(static_cast<std::uint64_t>(value));
  }
  void add_to(HistogramTotals<Buckets>& sums) const {
    for (std::size_t i = 0; i < counts_.size(); ++i) sums.counts[i] += counts_[i].read();
    sums.sum += sum_.read();
  }

 private:
  std::array<CounterCell, Buckets::kBounds.size() + 1> counts_;
  CounterCell sum_;
};

}  // namespace meridian::stats
