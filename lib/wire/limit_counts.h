#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The message by which an edge tells another one of its region which requests its rate limits have let pass.
// Pure functions. Lines of decimal numbers: first the id, then one for each count, in the order of its
// members. Further words on a line are ignored, so that a later version can add some.
//
//   8127361
//   1409286144 100 60 0 3 12
namespace meridian::wire {

// How many requests a limit allows; see config/params/limit.def.
struct RateLimitQuota {
  static constexpr std::uint32_t kMaxRequests = 10'000'000;
  static constexpr std::uint32_t kMaxPeriodS = 86'400;
  std::uint32_t requests = 1;
  std::uint32_t period_s = 1;
  std::uint32_t burst = 0;
  bool operator==(const RateLimitQuota&) const = default;
};

struct RateLimitUsage {
  std::uint64_t key = 0;  // a hash of the limit and of whom it counts
  RateLimitQuota quota;
  std::int32_t passed = 0;   // below 0: requests that were counted, and did not reach the origin after all
  std::uint32_t age_ms = 0;  // a duration, because the clocks of two edges may differ
  bool operator==(const RateLimitUsage&) const = default;
};

struct RateLimitUsageMessage {
  // The POST's path. Edges that do not know it, or have no limit across the region, answer 404.
  static constexpr std::string_view kPath = "/.meridian/limit-counts";
  static constexpr std::size_t kMaxCounts = 2048;
  static constexpr std::size_t kMaxBytes = 256 * 1024;

  std::uint64_t id = 0;  // a message that is sent again keeps it
  std::vector<RateLimitUsage> counts;
  bool operator==(const RateLimitUsageMessage&) const = default;
};

std::string serialize(const RateLimitUsageMessage& message);
// Returns nothing if the text is malformed, incomplete or beyond a limit.
std::optional<RateLimitUsageMessage> parse_rate_limit_usage(std::string_view text);

}  // namespace meridian::wire
