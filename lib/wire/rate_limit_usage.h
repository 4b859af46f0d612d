#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The message in which an edge reports to another edge of its region the requests that its rate limits have
// allowed. It consists of lines of decimal numbers: the message ID, then one line per RateLimitUsage with the
// fields in declaration order. Extra words on a line are ignored for forward compatibility.
//
//   8127361
//   1409286144 100 60 0 3 12
namespace meridian::wire {

// The number of requests that a rate limit allows; see config/params/limit.def.
struct RateLimitQuota {
  static constexpr std::uint32_t kMaxRequests = 10'000'000;
  static constexpr std::uint32_t kMaxPeriodS = 86'400;
  std::uint32_t requests = 1;
  std::uint32_t period_s = 1;
  std::uint32_t burst = 0;
  bool operator==(const RateLimitQuota&) const = default;
};

struct RateLimitUsage {
  std::uint64_t key = 0;  // hash of the rate limit and the client that it counts
  RateLimitQuota quota;
  // The number of requests that the rate limit allowed. A negative number refunds requests that were counted
  // but never reached the origin.
  std::int32_t allowed_requests = 0;
  std::uint32_t age_ms = 0;  // age of the count; a duration, because edges' clocks may differ
  bool operator==(const RateLimitUsage&) const = default;
};

struct RateLimitUsageMessage {
  // The path to which the message is POSTed. Edges without this feature, or without a region-wide limit,
  // respond with 404.
  static constexpr std::string_view kPath = "/.meridian/limit-counts";
  static constexpr std::size_t kMaxCounts = 2048;
  static constexpr std::size_t kMaxBytes = 256 * 1024;

  std::uint64_t id = 0;  // message ID; unchanged on retransmission
  std::vector<RateLimitUsage> counts;
  bool operator==(const RateLimitUsageMessage&) const = default;
};

std::string serialize(const RateLimitUsageMessage& message);
// Parses a rate limit usage message. Returns nullopt if the text is malformed, truncated or exceeds a limit.
std::optional<RateLimitUsageMessage> parse_rate_limit_usage(std::string_view text);

}  // namespace meridian::wire
