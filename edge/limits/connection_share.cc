#include "edge/limits/connection_share.h"

#include <algorithm>

#include "lib/base/fair_share.h"

namespace meridian::edge::limits {
namespace {

std::uint64_t without_headroom(std::uint64_t capacity) {
  return capacity - capacity / (kFairShareDivisor + 1);
}

}  // namespace

std::uint64_t ConnectionShare::client_descriptors(const config::EdgeConfig& config) const {
  // The process needs descriptors for listeners, event loops and files too.
  const double own = 16 + 8 * static_cast<double>(workers_);
  return static_cast<std::uint64_t>(std::max(1.0, descriptor_limit_ * (1 - config.reserve_share) - own));
}

bool ConnectionShare::is_within_share(const Usage& site, const config::EdgeConfig& config) const {
  if (open_ == nullptr) return true;
  const auto fits = [&](std::uint64_t capacity, std::uint64_t own_sockets, std::uint64_t all_sockets) {
    constexpr std::uint64_t kNegligibleDivisor = 16;
    const std::uint64_t held = (site.requests + own_sockets) * workers_;
    if (capacity == 0 || held <= capacity / kNegligibleDivisor) return true;
    // Multiplexed requests share a connection. Other connections count only up to half of the capacity, so
    // that idle clients alone cause no refusal.
    const std::uint64_t clients =
        std::min(open_->load(std::memory_order_relaxed), total_.requests * workers_ + capacity / 2);
    return clients + all_sockets * workers_ <= fair_limit(without_headroom(capacity), held);
  };
  return fits(config.limits.connections, 0, 0) &&
         fits(client_descriptors(config), site.origin_sockets, total_.origin_sockets);
}

bool ConnectionShare::is_short(const config::EdgeConfig& config) const {
  if (open_ == nullptr) return false;
  const std::uint64_t open = open_->load(std::memory_order_relaxed);
  return (config.limits.connections != 0 && open > without_headroom(config.limits.connections)) ||
         open + total_.origin_sockets * workers_ > without_headroom(client_descriptors(config));
}

}  // namespace meridian::edge::limits
