#include "edge/limits/per_key_rate_counter.h"

#include <algorithm>
#include <cmath>

namespace meridian::edge::limits {
namespace {

// Floating-point tolerance: far above the token bucket's rounding error, and far below one request.
constexpr double kRounding = 1e-6;
// A count from another edge that is at least this old is treated as delayed. Counts get that old only after a
// network partition.
constexpr std::int64_t kLateMs = 1000;

}  // namespace

void PerKeyRateCounter::advance_time(const wire::RateLimitQuota& quota, double share, std::int64_t now_ms) {
  // Workers read the clock once per event loop iteration, so one worker's time may lag another's.
  now_ms = std::max(now_ms, now_ms_);
  if (quota_.burst > 0)
    used_ = std::max(0.0, used_ - static_cast<double>(now_ms - now_ms_) * refill_per_ms());
  if ((quota.burst > 0) != (quota_.burst > 0)) *this = {};
  quota_ = quota;
  share_ = share;
  now_ms_ = now_ms;
  auto kept = groups_.begin();
  for (; kept != groups_.end() && kept->last_ms + period_ms() <= now_ms; ++kept)
    used_ -= static_cast<double>(kept->requests);
  groups_.erase(groups_.begin(), kept);
}

double PerKeyRateCounter::allowed_requests() const {
  return std::max(1.0, std::floor(share_ * (quota_.burst > 0 ? quota_.burst : quota_.requests) + kRounding));
}

void PerKeyRateCounter::add_requests(std::int32_t passed, std::int64_t age_ms) {
  if (quota_.burst == 0) {
    if (age_ms >= period_ms() || passed == 0) return;
    return passed > 0 ? add_to_window(passed, now_ms_ - age_ms) : remove_from_window(-passed);
  }
  // Deduct the requests from the token bucket:
  // - A recent count is deducted in full, even if that overdraws the bucket.
  // - A delayed count (at least kLateMs old) is capped, so that the tokens refilled during `age_ms` remain.
  if (age_ms < kLateMs || passed < 0)
    used_ = std::max(0.0, used_ + passed);
  else
    used_ = std::max(
        used_, std::min(used_ + passed, allowed_requests() - static_cast<double>(age_ms) * refill_per_ms()));
}

void PerKeyRateCounter::add_to_window(std::int32_t passed, std::int64_t at_ms) {
  // Guard against overflow, whatever count another edge reports.
  if (used_ + passed > INT32_MAX) return;
  used_ += static_cast<double>(passed);
  const auto later = std::partition_point(groups_.begin(), groups_.end(),
                                          [at_ms](const Group& group) { return group.last_ms < at_ms; });
  if (later != groups_.end() && later->last_ms == at_ms) {
    later->requests += passed;
    return;
  }
  groups_.insert(later, {at_ms, 0, passed});
  if (groups_.size() == kMaxGroups) merge_closest_window_entries();
}

void PerKeyRateCounter::remove_from_window(std::int32_t passed) {
  while (passed > 0 && !groups_.empty()) {
    const std::int32_t taken = std::min(passed, groups_.back().requests);
    passed -= taken;
    used_ -= static_cast<double>(taken);
    groups_.back().requests -= taken;
    if (groups_.back().requests == 0) groups_.pop_back();
  }
}

// Frees one entry of `groups_` by merging the two adjacent entries that together span the least time. Called
// when one rate limit period holds kMaxGroups (32) entries, so the merged entry spans at most 1/15 of the
// period.
void PerKeyRateCounter::merge_closest_window_entries() {
  const auto span_ms = [this](std::size_t i) {
    const Group& later = groups_[i + 1];
    return std::max<std::int64_t>(later.span_ms, later.last_ms - groups_[i].last_ms + groups_[i].span_ms);
  };
  std::size_t best = 0;
  for (std::size_t i = 1; i + 1 < groups_.size(); ++i) {
    if (span_ms(i) < span_ms(best)) best = i;
  }
  groups_[best + 1].span_ms = static_cast<std::int32_t>(span_ms(best));
  groups_[best + 1].requests += groups_[best].requests;
  groups_.erase(groups_.begin() + static_cast<std::ptrdiff_t>(best));
}

QuotaStatus PerKeyRateCounter::quota_status() const {
  const double remaining = std::max(0.0, std::floor(allowed_requests() - used_ + kRounding));
  QuotaStatus standing{static_cast<std::uint32_t>(remaining), 0};
  if (used_ <= kRounding) return standing;
  double excess = used_ - (allowed_requests() - remaining - 1);
  if (quota_.burst > 0) {
    standing.wait_ms = static_cast<std::int64_t>(std::ceil((excess - kRounding / 2) / refill_per_ms()));
    return standing;
  }
  for (auto group = groups_.begin(); group != groups_.end() && excess > 0; ++group) {
    excess -= static_cast<double>(group->requests);
    standing.wait_ms = group->last_ms + period_ms() - now_ms_;
  }
  return standing;
}

double PerKeyRateCounter::used_fraction() const {
  return std::ceil(std::max(0.0, used_ - kRounding)) / allowed_requests();
}

}  // namespace meridian::edge::limits
