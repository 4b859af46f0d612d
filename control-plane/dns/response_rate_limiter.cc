#include "control-plane/dns/response_rate_limiter.h"

#include "control-plane/dns/client_prefix_table.h"
#include "lib/base/aead.h"
#include "lib/base/hash.h"

namespace meridian::name_server {

ResponseRateLimiter::ResponseRateLimiter(unsigned per_second)
    : per_second_(per_second), seed_(random_u64()), counters_(per_second == 0 ? 0 : kCounters) {}

bool ResponseRateLimiter::try_admit_response(const dns::IpBytes& client, std::uint32_t now_s) {
  if (per_second_ == 0) return true;
  const std::string_view network = client.view().substr(0, (client.size == 4 ? kV4Bits : kV6Bits) / 8);
  std::atomic<std::uint64_t>& counter = counters_[hash_bytes(network, seed_) % kCounters];
  const std::uint64_t second = std::uint64_t{now_s} << 32U;
  std::uint64_t count = counter.load(std::memory_order_relaxed);
  if (count >> 32U != now_s) {
    // Two threads may race to reset the counter, which at worst allows one extra response.
    counter.store(second | 1, std::memory_order_relaxed);
    return true;
  }
  if ((count & 0xFFFF'FFFFU) >= per_second_) return false;
  counter.fetch_add(1, std::memory_order_relaxed);
  return true;
}

}  // namespace meridian::name_server
