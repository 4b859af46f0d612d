#include "lib/wire/rate_limit_usage.h"

#include <algorithm>
#include <charconv>

namespace meridian::wire {
namespace {

template <class Number>
bool consume_decimal(std::string_view& line, Number& to) {
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(line.size(), word.size() + 1));
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), to);
  return error == std::errc() && end == word.data() + word.size();
}

bool parse_usage_line(std::string_view line, RateLimitUsage& to) {
  constexpr auto kMaxPassed = static_cast<std::int32_t>(RateLimitQuota::kMaxRequests);
  RateLimitQuota& quota = to.quota;
  return consume_decimal(line, to.key) && consume_decimal(line, quota.requests) &&
         consume_decimal(line, quota.period_s) && consume_decimal(line, quota.burst) &&
         consume_decimal(line, to.allowed_requests) && consume_decimal(line, to.age_ms) &&
         quota.requests >= 1 && quota.requests <= RateLimitQuota::kMaxRequests && quota.period_s >= 1 &&
         quota.period_s <= RateLimitQuota::kMaxPeriodS && quota.burst <= RateLimitQuota::kMaxRequests &&
         to.allowed_requests >= -kMaxPassed && to.allowed_requests <= kMaxPassed;
}

}  // namespace

std::string serialize(const RateLimitUsageMessage& message) {
  std::string text = std::to_string(message.id) + "\n";
  for (const RateLimitUsage& count : message.counts) {
    text.append(std::to_string(count.key));
    for (const std::int64_t number :
         std::initializer_list<std::int64_t>{count.quota.requests, count.quota.period_s, count.quota.burst,
                                             count.allowed_requests, count.age_ms})
      text.append(" ").append(std::to_string(number));
    text += '\n';
  }
  return text;
}

std::optional<RateLimitUsageMessage> parse_rate_limit_usage(std::string_view text) {
  if (!text.ends_with('\n') || text.size() > RateLimitUsageMessage::kMaxBytes) return std::nullopt;
  const auto next_line = [&text] {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(line.size() + 1);
    return line;
  };
  RateLimitUsageMessage message;
  if (std::string_view first = next_line(); !consume_decimal(first, message.id)) return std::nullopt;
  while (!text.empty()) {
    if (message.counts.size() == RateLimitUsageMessage::kMaxCounts ||
        !parse_usage_line(next_line(), message.counts.emplace_back()))
      return std::nullopt;
  }
  return message;
}

}  // namespace meridian::wire
