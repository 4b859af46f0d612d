#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "lib/dns/ip_bytes.h"

namespace meridian::name_server {

// Response rate limiting per client network, against reflection attacks with spoofed source addresses.
// Networks that hash to the same counter share its limit; the hash is seeded per process. Thread-safe and
// lock-free.
class ResponseRateLimiter {
 public:
  // `per_second` is the limit on responses to one /24 or /56 network; 0 means no limit.
  explicit ResponseRateLimiter(unsigned per_second);
  bool try_admit_response(const dns::IpBytes& client, std::uint32_t now_s);

 private:
  static constexpr std::size_t kCounters = 65536;
  const unsigned per_second_;
  const std::uint64_t seed_;
  // Per-network counters. The high 32 bits hold the current second, the low 32 bits the responses in that
  // second.
  std::vector<std::atomic<std::uint64_t>> counters_;
};

}  // namespace meridian::name_server
