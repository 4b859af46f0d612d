#include "control-plane/api/api_rate_limiter.h"

#include <algorithm>
#include <cmath>

#include "lib/http/message.h"

namespace meridian::control {
namespace {

// Builds the RateLimit-Policy and RateLimit fields of draft-ietf-httpapi-ratelimit-headers: `q` is the quota
// per window of `w` seconds, `r` the remaining quota, and `t` the seconds until the quota is fully restored.
ApiRateLimiter::Decision make_rate_decision(const TokenBuckets& buckets, const RateLimitResult& verdict,
                                            std::string_view policy) {
  const RateLimit& limit = buckets.limit();
  const auto quota = static_cast<std::uint64_t>(limit.burst);
  const auto window_s =
      std::max<std::int64_t>(1, static_cast<std::int64_t>(std::ceil(limit.burst / limit.rate)));
  const std::string name = "\"" + std::string(policy) + "\"";
  ApiRateLimiter::Decision decision;
  http::append_field(decision.fields, "RateLimit-Policy",
                     name + ";q=" + std::to_string(quota) + ";w=" + std::to_string(window_s));
  http::append_field(
      decision.fields, "RateLimit",
      name + ";r=" + std::to_string(verdict.remaining) + ";t=" + std::to_string(verdict.full_again_s));
  if (verdict.allowed) return decision;
  decision.refusal = problem_response(429, "rate-limited",
                                      "The rate limit is exceeded (" + std::string(policy) +
                                          "). Try again in " + std::to_string(verdict.retry_after_s) + " s.");
  http::append_field(decision.refusal->fields, "Retry-After", std::to_string(verdict.retry_after_s));
  return decision;
}

}  // namespace

std::string address_limit_key(const SocketAddress& address) {
  if (address.family() != AF_INET6) return address.ip();
  const auto* const v6 = reinterpret_cast<const sockaddr_in6*>(address.raw());
  if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr)) return address.ip();
  return "[" + std::string(reinterpret_cast<const char*>(&v6->sin6_addr), 8);
}

ApiRateLimiter::ApiRateLimiter(const Limits& limits)
    : requests_(limits.requests, limits.callers),
      addresses_(limits.addresses, limits.callers),
      targets_(limits.targets, limits.callers) {}

ApiRateLimiter::Decision ApiRateLimiter::charge_request(std::string_view principal, std::int64_t now_ms) {
  return make_rate_decision(requests_, requests_.try_consume(principal, 1, now_ms), "requests");
}

ApiRateLimiter::Decision ApiRateLimiter::charge_anonymous_request(const SocketAddress& address,
                                                                  std::int64_t now_ms) {
  return make_rate_decision(addresses_, addresses_.try_consume(address_limit_key(address), 1, now_ms),
                            "address");
}

ApiRateLimiter::Decision ApiRateLimiter::charge_purge_targets(std::string_view principal, std::size_t targets,
                                                              std::int64_t now_ms) {
  return make_rate_decision(targets_, targets_.try_consume(principal, static_cast<double>(targets), now_ms),
                            "targets");
}

}  // namespace meridian::control
