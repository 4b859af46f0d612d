#pragma once

#include <atomic>
#include <cstdint>

namespace meridian {

// Token bucket that limits the bytes written to a tier. It refills at the budget's rate and holds one hour's
// worth. Over any period, writes exceed that rate by at most one hour's worth plus one object.
// Thread-safe and lock-free.
class WriteBudget {
 public:
  static constexpr std::int64_t kDayMs = 86'400'000;
  static constexpr std::int64_t kBurstMs = 3'600'000;

  // A `bytes_per_day` of 0 means unlimited. The bucket starts full.
  WriteBudget(std::uint64_t bytes_per_day, std::int64_t now_ms);
  // Returns the used fraction of the token bucket: 0 when it is full, 1 when it is empty.
  double used_fraction(std::int64_t now_ms) const;
  // Takes bytes from the bucket before a write; returns false when the bucket is empty. The last write may
  // take more than is left and create a debt, so that an object larger than the bucket can be written at all.
  bool try_consume(std::uint64_t bytes, std::int64_t now_ms);
  // Deducts bytes unconditionally, for a write that cannot be skipped.
  void charge(std::uint64_t bytes, std::int64_t now_ms);
  // Changes the daily write budget, and scales the remaining tokens in proportion.
  void set_rate(std::uint64_t bytes_per_day, std::int64_t now_ms);

 private:
  double elapsed_ms(std::int64_t now_ms) const { return static_cast<double>(now_ms - start_ms_); }
  bool consume(std::uint64_t bytes, std::int64_t now_ms, bool even_if_empty);

  const std::int64_t start_ms_;
  std::atomic<std::uint64_t> bytes_per_day_;
  // The time since `start_ms_` at which the bucket is full again. Each write postpones it, as in the generic
  // cell rate algorithm.
  std::atomic<double> full_at_ms_{0};
};

}  // namespace meridian
