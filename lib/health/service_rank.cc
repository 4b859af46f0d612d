#include "lib/health/service_rank.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "lib/health/fault_reasons.h"

namespace meridian::health {
namespace {

// A fault ranks by what it covers before it ranks by how bad it is there.
ServiceRank rank_fault(const wire::AddressFault& fault) {
  if (fault.state == wire::AddressFaultState::kDraining) return ServiceRank::kDraining;
  if (fault.site.empty() && fault.port == kCleartextPort) return ServiceRank::kImpaired;
  if (fault.state == wire::AddressFaultState::kDead) return ServiceRank::kDead;
  return fault.site.empty() ? ServiceRank::kFailing : ServiceRank::kSiteFailing;
}

}  // namespace

ServiceRank rank_address(wire::RegionHealthState region, std::span<const wire::AddressFault> faults,
                         std::string_view address, std::string_view site) {
  if (region == wire::RegionHealthState::kDead) return ServiceRank::kDead;
  ServiceRank rank =
      region == wire::RegionHealthState::kIll ? ServiceRank::kRegionIll : ServiceRank::kServing;
  for (const wire::AddressFault& fault : faults) {
    if (fault.address != address || (!fault.site.empty() && fault.site != site)) continue;
    rank = std::max(rank, rank_fault(fault));
  }
  return rank;
}

bool has_shut_down(const wire::RegionHealthVerdict& verdict) {
  return verdict.state == wire::RegionHealthState::kDead &&
         std::ranges::any_of(verdict.votes,
                             [](const auto& each) { return each.why.contains(kShutdownReason); });
}

bool is_planned(const wire::RegionHealthVerdict& verdict) {
  return verdict.is_new || has_shut_down(verdict) ||
         (verdict.state == wire::RegionHealthState::kUp &&
          std::ranges::any_of(verdict.faults, is_planned_reason, &wire::AddressFault::why));
}

void keep_worst_faults(std::vector<wire::AddressFault>& faults) {
  const auto target = [](const wire::AddressFault& each) { return std::tie(each.site, each.address); };
  std::ranges::stable_sort(faults, std::greater(), rank_fault);
  std::ranges::stable_sort(faults, {}, target);
  const auto is_same = [&](const auto& a, const auto& b) { return target(a) == target(b); };
  faults.erase(std::unique(faults.begin(), faults.end(), is_same), faults.end());
  if (faults.size() > wire::kMaxFaults) faults.resize(wire::kMaxFaults);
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
