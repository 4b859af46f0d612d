#include "control-plane/health/fault_arbiter.h"

#include <algorithm>
#include <iterator>

#include "control-plane/health/address_votes.h"

namespace meridian::control {
namespace {

const wire::RegionHealthVerdict& verdict_on(std::span<const wire::RegionHealthVerdict> verdicts,
                                            const std::string& region) {
  static const wire::RegionHealthVerdict kHealthy;
  const auto found =
      std::find_if(verdicts.begin(), verdicts.end(),
                   [&](const wire::RegionHealthVerdict& each) { return each.region == region; });
  return found == verdicts.end() ? kHealthy : *found;
}

bool is_ipv6_text(const std::string& address) { return address.find(':') != std::string::npos; }

bool has_address_left(const wire::RegionHealthVerdict& verdict, const std::vector<std::string>& addresses,
                      bool is_ipv6) {
  return std::any_of(addresses.begin(), addresses.end(), [&](const std::string& address) {
    const auto is_out = [&](const wire::AddressFault& each) {
      return each.address == address && each.site.empty();
    };
    return is_ipv6_text(address) == is_ipv6 &&
           std::none_of(verdict.faults.begin(), verdict.faults.end(), is_out);
  });
}

}  // namespace

void prefer_local_address_faults(std::vector<wire::RegionHealthVerdict>& effective,
                                 std::span<const wire::RegionHealthVerdict> own,
                                 const RegionAddresses& regions) {
  for (const bool is_ipv6 : {false, true}) {
    std::size_t living = 0;
    bool has_address = false;
    for (const auto& [region, addresses] : regions) {
      const wire::RegionHealthVerdict& verdict = verdict_on(effective, region);
      if (verdict.state == wire::RegionHealthState::kDead) continue;
      ++living;
      has_address = has_address || has_address_left(verdict, addresses, is_ipv6);
    }
    if (living > 1 && has_address) continue;
    const auto is_of_family = [is_ipv6](const wire::AddressFault& each) {
      return is_ipv6_text(each.address) == is_ipv6;
    };
    for (wire::RegionHealthVerdict& verdict : effective) {
      const wire::RegionHealthVerdict& replacement = verdict_on(own, verdict.region);
      if (verdict.state == wire::RegionHealthState::kDead ||
          replacement.state == wire::RegionHealthState::kDead)
        continue;
      std::erase_if(verdict.faults, is_of_family);
      std::copy_if(replacement.faults.begin(), replacement.faults.end(), std::back_inserter(verdict.faults),
                   is_of_family);
      sort_and_dedup_faults(verdict.faults);
    }
  }
}

}  // namespace meridian::control
