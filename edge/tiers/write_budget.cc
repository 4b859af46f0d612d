#include "edge/tiers/write_budget.h"

#include <algorithm>

namespace meridian {

WriteBudget::WriteBudget(std::uint64_t bytes_per_day, std::int64_t now_ms)
    : start_ms_(now_ms), bytes_per_day_(bytes_per_day) {}

void WriteBudget::set_rate(std::uint64_t bytes_per_day, std::int64_t now_ms) {
  if (bytes_per_day_.exchange(bytes_per_day) == 0) full_at_ms_ = elapsed_ms(now_ms);
}

double WriteBudget::used_fraction(std::int64_t now_ms) const {
  if (bytes_per_day_ == 0) return 0;
  return std::clamp((full_at_ms_ - elapsed_ms(now_ms)) / double{kBurstMs}, 0.0, 1.0);
}

bool WriteBudget::consume(std::uint64_t bytes, std::int64_t now_ms, bool even_if_empty) {
  const std::uint64_t bytes_per_day = bytes_per_day_;
  if (bytes_per_day == 0) return true;
  const double refill_ms = static_cast<double>(bytes) * double{kDayMs} / static_cast<double>(bytes_per_day);
  const double at_ms = elapsed_ms(now_ms);
  double full_at_ms = full_at_ms_;
  while (even_if_empty || full_at_ms - at_ms < double{kBurstMs}) {
    if (full_at_ms_.compare_exchange_weak(full_at_ms, std::max(full_at_ms, at_ms) + refill_ms)) return true;
  }
  return false;
}

bool WriteBudget::try_consume(std::uint64_t bytes, std::int64_t now_ms) {
  return consume(bytes, now_ms, false);
}

void WriteBudget::charge(std::uint64_t bytes, std::int64_t now_ms) { consume(bytes, now_ms, true); }

}  // namespace meridian
