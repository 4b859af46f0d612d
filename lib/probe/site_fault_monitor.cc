#include "lib/probe/site_fault_monitor.h"

#include <algorithm>
#include <utility>

#include "lib/probe/observed_host.h"

namespace meridian::probe {
namespace {

// Number of probe intervals for which a site is not checked again after try_free_site_check_slot() has
// evicted its check.
constexpr std::int64_t kEvictedIntervals = 60;

bool may_serve(const health::SiteProbeSettings& site, const std::string& region) {
  return site.regions.empty() ||
         std::find(site.regions.begin(), site.regions.end(), region) != site.regions.end();
}

// Returns true if the probe failed because the certificate has expired or is not yet valid. Matches the
// messages of OpenSSL's X509_verify_cert_error_string().
bool is_out_of_date(const health::ProbeResult& probe) {
  return probe.why.find("certificate has expired") != std::string::npos ||
         probe.why.find("certificate is not yet valid") != std::string::npos;
}

}  // namespace

ProbedSiteIndex::ProbedSiteIndex(std::shared_ptr<const Sites> sites, Urls urls)
    : sites_(sites != nullptr ? std::move(sites) : std::make_shared<const Sites>()), urls_(std::move(urls)) {
  for (const health::SiteProbeSettings& site : *sites_) {
    for (const std::uint64_t host_hash : site.host_hashes) by_host_hash_.emplace(host_hash, &site);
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
      if (region != last && round < urls.size() && may_serve(site, region)) all.push_back(urls[round]);
    }
  }
  if (const auto own = urls_.find(last); own != urls_.end() && may_serve(site, last))
    all.insert(all.end(), own->second.begin(), own->second.end());
  return all;
}

SiteFaultMonitor::SiteFaultMonitor(const SharedProbeSettings& context, std::string region,
                                   std::function<void()> changed)
    : context_(context), region_(std::move(region)), changed_(std::move(changed)) {}

void SiteFaultMonitor::configure(std::shared_ptr<const ProbedSiteIndex> directory,
                                 const std::vector<std::string>& urls) {
  directory_ = std::move(directory);
  std::erase_if(endpoints_, [&](const auto& each) {
    return std::find(urls.begin(), urls.end(), each.first) == urls.end();
  });
  std::erase_if(checks_,
                [this](const auto& each) { return directory_->find_by_host_hash(each.first) == nullptr; });
  for (const auto& [host_hash, check] : checks_) {
    const health::SiteProbeSettings& site = *directory_->find_by_host_hash(host_hash);
    check->reconfigure(site, directory_->urls_serving_site(site, region_));
  }
}

void SiteFaultMonitor::on_probe_response(const std::string& url, const wire::EdgeHealthHeader& condition) {
  const auto [found, is_new] = endpoints_.try_emplace(url);
  if (is_new && url.starts_with("https:")) start_certificate_probes(url, found->second);
  std::erase_if(checks_, [](const auto& each) { return !each.second->expire_suspect_urls(); });
  for (const std::uint64_t host_hash : condition.failing_sites) mark_site_suspect(host_hash, url);
}

// Checks one site's certificate per interval. The request is a normal health probe; only the SNI name belongs
// to the site.
void SiteFaultMonitor::start_certificate_probes(const std::string& url, Endpoint& endpoint) {
  const auto next = [this, url, &endpoint]() -> std::optional<PeriodicProber::Request> {
    const ProbedSiteIndex::Sites& sites = directory_->sites();
    if (sites.empty()) return std::nullopt;
    const health::SiteProbeSettings& site = sites[endpoint.next_site++ % sites.size()];
    if (!may_serve(site, region_)) return std::nullopt;
    endpoint.checked_token = site.host_hashes.front();
    return PeriodicProber::Request{url, std::string(kHealthProbeHost), site.host};
  };
  const auto done = [this, url, &endpoint](const PeriodicProber::Response& response) {
    if (is_out_of_date(response.probe)) mark_site_suspect(endpoint.checked_token, url);
  };
  endpoint.certificates = std::make_unique<PeriodicProber>(
      context_, PeriodicProber::Callbacks{next, done, [this] { return context_.rules.interval_ms; }},
      context_.rules.interval_ms / 2);
}

// Returns true if another site check can be added. If kMaxChecked checks are running, first tries to evict
// one whose site fails at every edge. Such a site has a dead origin, and must not keep other sites from being
// checked.
bool SiteFaultMonitor::try_free_site_check_slot() {
  if (checks_.size() < kMaxChecked) return true;
  const auto evicted = std::find_if(checks_.begin(), checks_.end(),
                                    [](const auto& each) { return each.second->is_failing_everywhere(); });
  if (evicted == checks_.end()) return false;
  evicted_ms_[evicted->first] = context_.loop.clock().mono_ms();
  checks_.erase(evicted);
  return true;
}

void SiteFaultMonitor::mark_site_suspect(std::uint64_t host_hash, const std::string& url) {
  const health::SiteProbeSettings* const site = directory_->find_by_host_hash(host_hash);
  if (site == nullptr || !may_serve(*site, region_)) return;
  auto check = checks_.find(site->host_hashes.front());
  if (check == checks_.end()) {
    const std::int64_t oldest_ms =
        context_.loop.clock().mono_ms() - kEvictedIntervals * context_.rules.interval_ms;
    std::erase_if(evicted_ms_, [oldest_ms](const auto& each) { return each.second < oldest_ms; });
    if (evicted_ms_.contains(site->host_hashes.front()) || !try_free_site_check_slot()) return;
    auto made = std::make_unique<SiteFaultCheck>(context_, *site,
                                                 directory_->urls_serving_site(*site, region_), changed_);
    check = checks_.emplace(site->host_hashes.front(), std::move(made)).first;
  }
  check->second->mark_url_suspect(url);
}

std::vector<wire::AddressFault> SiteFaultMonitor::faults() const {
  std::vector<wire::AddressFault> faults;
  for (const auto& [host_hash, check] : checks_) check->append_address_faults(faults);
  std::map<std::string, std::size_t> sites_by_address;
  for (const wire::AddressFault& fault : faults) ++sites_by_address[fault.address];
  for (const auto& [address, sites] : sites_by_address) {
    if (sites < kMaxChecked) continue;
    faults.push_back({address, "", wire::AddressFaultState::kFailing,
                      "all " + std::to_string(sites) + " checked sites fail here, and work elsewhere"});
  }
  return faults;
}

}  // namespace meridian::probe
