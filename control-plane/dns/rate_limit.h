#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "lib/dns/ip_bytes.h"

namespace meridian::name_server {

// Counts answers by the network that they go to, so that an attacker cannot have many of them sent to a
// forged address. Networks that share a counter share its limit; which ones do is different in each process.
// Any thread; no locks.
class ResponseRateLimiter {
 public:
  // `per_second`: to one network, /24 or /56; 0: no limit.
  explicit ResponseRateLimiter(unsigned per_second);
  bool allow_response(const dns::IpBytes& client, std::uint32_t now_s);

 private:
  static constexpr std::size_t kCounters = 65536;
  const unsigned per_second_;
  const std::uint64_t seed_;
  std::vector<std::atomic<std::uint64_t>> counters_;  // a second, and below it how many answers it had
};

}  // namespace meridian::name_server
