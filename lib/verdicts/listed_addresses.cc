#include "lib/verdicts/listed_addresses.h"

#include <algorithm>
#include <iterator>

namespace meridian::verdicts {
namespace {

bool is_seen_alive(const wire::HealthObservation& seen, const std::string& address) {
  const auto is_dead = [&](const wire::AddressFault& fault) {
    return fault.address == address && fault.site.empty() && fault.port == 0 &&
           fault.state == wire::AddressFaultState::kDead;
  };
  return seen.probed.may_contain(address) && seen.state != wire::RegionHealthState::kDead &&
         !(seen.faults && std::ranges::any_of(*seen.faults, is_dead));
}

void restrict_report(const std::string& region, const std::vector<std::string>& addresses,
                     ObserverReport& report) {
  const auto is_listed = [&](const std::string& each) { return std::ranges::contains(addresses, each); };
  bool is_foreign = !std::ranges::all_of(report.client_addresses, &std::string::empty) &&
                    std::ranges::none_of(report.client_addresses, is_listed);
  const auto seen = std::ranges::find(report.observations, region, &wire::HealthObservation::region);
  if (seen != report.observations.end()) {
    std::vector<std::string> unprobed;
    std::ranges::remove_copy_if(addresses, std::back_inserter(unprobed),
                                [&](const std::string& each) { return seen->probed.may_contain(each); });
    seen->abstains.insert(seen->abstains.end(), unprobed.begin(), unprobed.end());
    // Its state of the region then follows from other addresses, or from only some of these.
    if (!unprobed.empty() &&
        std::ranges::none_of(addresses, [&](const auto& each) { return is_seen_alive(*seen, each); })) {
      report.observations.erase(seen);
      is_foreign = true;
    }
  }
  // Clients that are served at other addresses refute no probe of these.
  if (is_foreign && report.region == region) report.client_ports.clear();
}

}  // namespace

void restrict_to_listed_addresses(const AddressesByRegion& listed, std::vector<ObserverReport>& reports) {
  if (reports.empty()) return;
  const std::vector<wire::HealthObservation>& own = reports.front().observations;
  for (auto [region, addresses] : listed) {
    // A name server that has just started has no result yet, and its configuration is most likely to differ.
    if (const auto seen = std::ranges::find(own, region, &wire::HealthObservation::region);
        seen != own.end()) {
      if (seen->probed.bits == 0) continue;
      std::erase_if(addresses, [&](const std::string& each) { return !seen->probed.may_contain(each); });
    }
    for (std::size_t i = 1; i < reports.size() && !addresses.empty(); ++i)
      restrict_report(region, addresses, reports[i]);
  }
}

}  // namespace meridian::verdicts
