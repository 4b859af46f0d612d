#pragma once

#include <algorithm>
#include <cstdint>

#include "lib/base/memory_probe.h"

namespace meridian::edge::limits {

// The use of the memory that the edge can have at one moment.
struct MemoryPressure {
  // The steps in order. LoadShedPolicy has the ratios at which requests are refused.
  static constexpr double kGrowCacheBelow = 0.80, kCacheTarget = 0.83, kShrinkCacheFrom = 0.85;
  static constexpr double kStopStoringFrom = 0.90;

  double ratio = 0;
  double usable_bytes = 0;  // the amount at which the ratio is 1
  // The part of the reserve below the kernel's limit that is in use.
  std::uint64_t deficit_bytes = 0;

  // Returns the bytes until the ratio is `level`, which are negative above it.
  double bytes_until(double level) const { return (level - ratio) * usable_bytes; }

  // `budget_bytes` was available at startup. `configured_bytes` is `overload.memory`.
  static MemoryPressure of(const MemorySample& sample, std::uint64_t budget_bytes,
                           std::uint64_t configured_bytes) {
    constexpr double kMebibyte = 1 << 20;
    const auto own = static_cast<double>(sample.process_bytes);
    const auto free = static_cast<double>(sample.free_bytes);
    // The memory of other programs is left out, or a busy large machine would look full with gigabytes free.
    // The lower bound keeps the steps apart when those programs leave little.
    const auto budget = static_cast<double>(std::min(budget_bytes, sample.limit_bytes));
    const double total = std::max({own + free, std::min(budget, 512 * kMebibyte), 16 * kMebibyte});
    // The reserve holds the program's code, and whatever is allocated before a step takes effect.
    const double reserve = std::min(total / 6, 256 * kMebibyte);
    MemoryPressure pressure{(total - free) / (total - reserve), total - reserve,
                            static_cast<std::uint64_t>(std::max(reserve - free, 0.0))};
    const auto configured = static_cast<double>(configured_bytes);
    if (configured > 0 && own / configured > pressure.ratio)
      return {own / configured, configured, pressure.deficit_bytes};
    return pressure;
  }
};

}  // namespace meridian::edge::limits
