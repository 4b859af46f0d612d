#pragma once

#include <cstdint>
#include <vector>

#include "lib/wire/rate_limit_usage.h"

namespace meridian::edge::limits {

// The status of one key against its rate limit.
struct QuotaStatus {
  std::uint32_t remaining = 0;  // number of requests still allowed now

  // Time until one more request is allowed; 0 if the key has used none of its quota.
  std::int64_t wait_ms = 0;
};

// The rate limit usage of one key. Times are monotonic milliseconds.
//
// If the quota has a burst, this is a token bucket.
//
// Otherwise it is a sliding window. A request counts for one whole period, so no interval of that length
// exceeds the quota. To bound memory, requests that are close in time are merged into at most kMaxGroups
// groups. A group expires together with its last request.
class PerKeyRateCounter {
 public:
  static constexpr std::size_t kMaxGroups = 32;

  // Expires old requests. Call before any other method. `share` is the usable fraction of the quota, in (0,
  // 1]; at least one request is always allowed.
  void advance_time(const wire::RateLimitQuota& quota, double share, std::int64_t now_ms);
  void advance_time(std::int64_t now_ms) { advance_time(quota_, share_, now_ms); }
  // Records `passed` requests that were allowed `age_ms` ago. A negative number refunds the latest requests.
  void add_requests(std::int32_t passed, std::int64_t age_ms = 0);

  QuotaStatus quota_status() const;
  // Returns the used fraction of the quota: 0 for a key that can be discarded, at least 1 for a key that is
  // being limited.
  double used_fraction() const;

 private:
  struct Group {
    std::int64_t last_ms;
    // Time between the first and the last of the requests that are merged into this entry.
    std::int32_t span_ms;
    std::int32_t requests;
  };
  std::int64_t period_ms() const { return std::int64_t{quota_.period_s} * 1000; }
  double allowed_requests() const;
  double refill_per_ms() const { return share_ * quota_.requests / static_cast<double>(period_ms()); }
  void add_to_window(std::int32_t passed, std::int64_t at_ms);
  void remove_from_window(std::int32_t passed);
  void merge_closest_window_entries();

  wire::RateLimitQuota quota_;
  double share_ = 1;
  double used_ = 0;
  std::int64_t now_ms_ = 0;
  // The requests in the sliding window, merged into batches by time; oldest first.
  std::vector<Group> groups_;
};

}  // namespace meridian::edge::limits
