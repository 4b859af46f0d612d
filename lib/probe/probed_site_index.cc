#include "lib/probe/probed_site_index.h"

#include <algorithm>
#include <utility>

namespace meridian::probe {

ProbedSiteIndex::ProbedSiteIndex(std::shared_ptr<const Sites> sites, Urls urls)
    : sites_(sites != nullptr ? std::move(sites) : std::make_shared<const Sites>()), urls_(std::move(urls)) {
  for (const health::SiteProbeSettings& site : *sites_) {
    for (const std::uint64_t host_hash : site.host_hashes) by_host_hash_.emplace(host_hash, &site);
    host_hashes_.insert(host_hashes_.end(), site.host_hashes.begin(), site.host_hashes.end());
  }
}

const health::SiteProbeSettings* ProbedSiteIndex::find_by_host_hash(std::uint64_t host_hash) const {
  const auto found = by_host_hash_.find(host_hash);
  return found == by_host_hash_.end() ? nullptr : found->second;
}

std::vector<std::string> ProbedSiteIndex::urls_serving_site(const health::SiteProbeSettings& site,
                                                            const std::string& last) const {
  std::vector<std::string> all;
  for (std::size_t round = 0, before = SIZE_MAX; all.size() != before; ++round) {
    before = all.size();
    for (const auto& [region, urls] : urls_) {
      if (region != last && round < urls.size() && site.may_be_served_from(region))
        all.push_back(urls[round]);
    }
  }
  if (const auto own = urls_.find(last); own != urls_.end() && site.may_be_served_from(last))
    all.insert(all.end(), own->second.begin(), own->second.end());
  return all;
}

std::string ProbedSiteIndex::server_name(std::uint64_t host_hash) const {
  const health::SiteProbeSettings* const site = find_by_host_hash(host_hash);
  if (site == nullptr) return {};
  const std::string& pattern = *(
      site->patterns.begin() + (std::ranges::find(site->host_hashes, host_hash) - site->host_hashes.begin()));
  if (pattern == "*") return {};
  return pattern.starts_with('*') ? "meridian-probe" + pattern.substr(1) : pattern;
}

}  // namespace meridian::probe
