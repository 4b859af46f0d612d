#include "lib/probe/missing_site_detector.h"

#include <algorithm>
#include <utility>

namespace meridian::probe {

void MissingSiteDetector::compare(const ProbedSiteIndex& index, const std::string& region,
                                  const HostFilter& hosts, bool is_detached) {
  const std::set<std::string> before = std::exchange(last_, {});
  confirmed_.clear();
  is_detached_ = is_detached;
  const auto is_served = [&hosts](const std::string& pattern) { return hosts.may_contain(pattern); };
  for (const health::SiteProbeSettings& site : index.sites()) {
    const bool has_site = is_detached ? std::ranges::all_of(site.patterns, is_served)
                                      : std::ranges::any_of(site.patterns, is_served);
    if (has_site || !site.may_be_served_from(region)) continue;
    last_.insert(site.name);
    if (before.contains(site.name)) confirmed_.push_back(site.name);
    if (last_.size() > kMaxListed) break;
  }
}

void MissingSiteDetector::add_new_sites(const ProbedSiteIndex& index, const std::string& region,
                                        const HostFilter& hosts) {
  const auto is_served = [&hosts](const std::string& pattern) { return hosts.may_contain(pattern); };
  for (const health::SiteProbeSettings& site : index.sites()) {
    if (last_.size() >= kMaxListed) break;
    if (site.may_be_served_from(region) && std::ranges::none_of(site.patterns, is_served) &&
        last_.insert(site.name).second)
      confirmed_.push_back(site.name);
  }
}

void MissingSiteDetector::append_faults(const std::string& address,
                                        std::vector<wire::AddressFault>& to) const {
  constexpr wire::AddressFaultState kFailing = wire::AddressFaultState::kFailing;
  for (std::size_t i = 0; i < std::min(confirmed_.size(), kMaxListed); ++i)
    to.push_back({address, confirmed_[i], kFailing, "the edge's configuration lacks a host of the site"});
  if (is_detached_ && confirmed_.size() > kMaxListed)
    to.push_back({address, "", kFailing,
                  "the edge's configuration lacks more than " + std::to_string(kMaxListed) + " sites"});
}

}  // namespace meridian::probe
