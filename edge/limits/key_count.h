#pragma once

#include <cstdint>
#include <vector>

#include "lib/wire/limit_counts.h"

namespace meridian::edge::limits {

// The status of one key against its limit.
struct QuotaStatus {
  std::uint32_t remaining = 0;  // requests that may pass now
  std::int64_t wait_ms = 0;     // until one more may; 0: nothing counts against the key
};

// The requests of one key that still count. Times are monotonic milliseconds.
//
// Without a burst this is a sliding window: a request counts for one whole period, so no span of that length
// has more than the quota. Requests are kept in at most kMostGroups groups, and all of a group count as long
// as its last one. With a burst it is a token bucket.
class KeyRateCounter {
 public:
  static constexpr std::size_t kMaxGroups = 32;

  // Forgets what no longer counts. Comes before every other call. `share`: the part of the quota that may be
  // used, above 0 and at most 1; one request is always within it.
  void advance(const wire::RateLimitQuota& quota, double share, std::int64_t now_ms);
  void advance(std::int64_t now_ms) { advance(quota_, share_, now_ms); }
  // Requests have passed, `age_ms` ago. A negative number takes the latest ones back.
  void add(std::int32_t passed, std::int64_t age_ms = 0);

  QuotaStatus quota_status() const;
  // How much of the quota is used: 0 for a key that need not be remembered, at least 1 for one that is
  // limited.
  double used_fraction() const;

 private:
  struct Group {
    std::int64_t last_ms;
    std::int32_t span_ms;  // from its first request to its last
    std::int32_t requests;
  };
  std::int64_t period_ms() const { return std::int64_t{quota_.period_s} * 1000; }
  double allowed_requests() const;
  double refill_per_ms() const { return share_ * quota_.requests / static_cast<double>(period_ms()); }
  void add_to_window(std::int32_t passed, std::int64_t at_ms);
  void remove_from_window(std::int32_t passed);
  void merge_closest_groups();

  wire::RateLimitQuota quota_;
  double share_ = 1;
  double used_ = 0;
  std::int64_t now_ms_ = 0;
  std::vector<Group> groups_;  // of a window, the oldest first
};

}  // namespace meridian::edge::limits
