#pragma once

#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>

namespace meridian::control {

// A rate limit: `burst` at once, and `rate` a second in the long run.
struct RateLimit {
  double rate = 0;
  double burst = 0;
};

// The outcome of a request, with the numbers for the header fields of the answer.
struct RateLimitResult {
  bool allowed = true;
  std::uint64_t remaining = 0;     // of the burst
  std::int64_t full_again_s = 0;   // until the whole burst is available again
  std::int64_t retry_after_s = 0;  // for a refusal: until a retry can succeed
};

// One bucket of tokens for each caller, in a table of limited size. When a place is needed, a caller whose
// bucket is full again is forgotten. When there is none, new callers share one bucket, so that many names
// gain nothing. The caller gives the time. Plain values; on one thread.
class TokenBuckets {
 public:
  TokenBuckets(const RateLimit& limit, std::size_t max_callers) : limit_(limit), max_callers_(max_callers) {}

  // Takes `cost` from the bucket of `caller`, or refuses and takes nothing. A cost above the burst is always
  // refused.
  RateLimitResult try_consume(std::string_view caller, double cost, std::int64_t now_ms);

  const RateLimit& limit() const { return limit_; }
  std::size_t caller_count() const { return buckets_.size(); }
  std::uint64_t rejected_count() const { return rejected_count_; }
  // How often a new caller had to share a bucket, because the table was full.
  std::uint64_t shared_bucket_uses() const { return shared_count_; }

 private:
  struct Bucket {
    std::string caller;
    double tokens = 0;
    std::int64_t since_ms = 0;
  };
  Bucket& find_or_add_bucket(std::string_view caller, std::int64_t now_ms);
  void refill(Bucket& bucket, std::int64_t now_ms) const;

  const RateLimit limit_;
  const std::size_t max_callers_;
  std::list<Bucket> order_;  // the latest caller first
  std::unordered_map<std::string_view, std::list<Bucket>::iterator>
      buckets_;  // by caller, a name in the list
  Bucket shared_;
  bool has_shared_ = false;
  std::uint64_t rejected_count_ = 0;
  std::uint64_t shared_count_ = 0;
};

}  // namespace meridian::control
