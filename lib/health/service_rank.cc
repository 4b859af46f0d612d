#include "lib/health/service_rank.h"

#include <algorithm>

namespace meridian::health {

ServiceRank rank_address(wire::RegionHealthState region, std::span<const wire::AddressFault> faults,
                         std::string_view address, std::string_view site) {
  if (region == wire::RegionHealthState::kDead) return ServiceRank::kDead;
  ServiceRank rank =
      region == wire::RegionHealthState::kIll ? ServiceRank::kRegionIll : ServiceRank::kServing;
  for (const wire::AddressFault& fault : faults) {
    if (fault.address != address || (!fault.site.empty() && fault.site != site)) continue;
    if (fault.state == wire::AddressFaultState::kDead) return ServiceRank::kDead;
    rank = std::max(rank, fault.state == wire::AddressFaultState::kDraining ? ServiceRank::kDraining
                          : fault.site.empty()                              ? ServiceRank::kImpaired
                                                                            : ServiceRank::kSiteFailing);
  }
  return rank;
}

ServiceRank best_rank(const wire::RegionHealthVerdict& verdict, std::span<const std::string> addresses,
                      std::string_view site) {
  if (addresses.empty()) return rank_address(verdict.state, {}, {}, site);
  ServiceRank best = ServiceRank::kDead;
  for (const std::string& address : addresses)
    best = std::min(best, rank_address(verdict.state, verdict.faults, address, site));
  return best;
}

}  // namespace meridian::health
