#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "control-plane/api/problem.h"
#include "control-plane/api/token_buckets.h"
#include "lib/net/address.h"

namespace meridian::control {

// The rate limits of the API: for each token its requests and the targets of its purges, and for each address
// the requests without a valid token. On the API's loop.
class ApiRateLimiter {
 public:
  struct Limits {
    RateLimit requests{1000, 2000};
    RateLimit addresses{50, 200};
    RateLimit targets{20'000, 100'000};
    std::size_t callers = 10'000;  // tokens, and addresses, with a limit of their own
  };
  explicit ApiRateLimiter(const Limits& limits);

  // The header fields about the caller's limit, and the refusal when the limit is exceeded.
  struct Decision {
    std::string fields;
    std::optional<ApiResponse> refusal;
  };
  Decision charge_request(std::string_view principal, std::int64_t now_ms);
  // All IPv6 addresses of one /64 network share a limit, because one caller may have the whole network.
  Decision charge_anonymous_request(const SocketAddress& address, std::int64_t now_ms);
  Decision charge_purge_targets(std::string_view principal, std::size_t targets, std::int64_t now_ms);

  const TokenBuckets& requests() const { return requests_; }
  const TokenBuckets& addresses() const { return addresses_; }
  const TokenBuckets& targets() const { return targets_; }

 private:
  TokenBuckets requests_;
  TokenBuckets addresses_;
  TokenBuckets targets_;
};

// The address, or for IPv6 its /64 network.
std::string address_limit_key(const SocketAddress& address);

}  // namespace meridian::control
