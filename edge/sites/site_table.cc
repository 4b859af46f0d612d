#include "edge/sites/site_table.h"

#include <array>

#include "config/origin_addresses.h"
#include "edge/sites/budget_share.h"

namespace meridian::edge {
namespace {

// Lower-cases `host` into `buffer`. Returns an empty view if the host exceeds the maximum DNS name length
// (RFC 1035 section 2.3.4).
std::string_view lower(std::string_view host, std::array<char, 256>& buffer) {
  if (host.size() > buffer.size()) return {};
  for (std::size_t i = 0; i < host.size(); ++i) {
    const char c = host[i];
    buffer[i] = c >= 'A' && c <= 'Z' ? static_cast<char>(c + ('a' - 'A')) : c;
  }
  return {buffer.data(), host.size()};
}

}  // namespace

Result<std::shared_ptr<const SiteTable>> SiteTable::make(const config::EdgeConfig& config,
                                                         const SiteTable* previous,
                                                         const SiteTableDependencies& parts) {
  auto table = std::make_shared<SiteTable>();
  table->config_ = config;
  std::vector<std::string> regions;
  regions.reserve(config.fleet_regions.size());
  for (const auto& [region, country] : config.fleet_regions) regions.push_back(region);
  table->region_hosts_ = config::RegionalHostNames(config.sites, regions);
  auto peers = PeerTable::create(config, previous == nullptr ? nullptr : previous->peers().get(),
                                 parts.credentials, parts.region_outages);
  if (!peers) return Failure(std::move(peers.error()));
  table->peers_ = *std::move(peers);
  std::shared_ptr<const OutboundAddressRules> reach;
  if (config.has_fleet_sites) reach = config::origin_address_rules(config);
  table->effective_sites_ = std::make_unique<EffectiveSiteCache>(
      reach, previous ? previous->effective_sites_.get() : nullptr, parts.health);
  std::vector<std::unique_ptr<Site>> sites;
  sites.reserve(config.sites.size());
  KeySourceRegistry own_keys;
  for (const config::SiteConfig& site_config : config.sites) {
    auto made = make_site(site_config, reach, table->effective_sites_->file_cache());
    if (!made) return Failure(made.error());
    std::unique_ptr<Site> site = *std::move(made);
    for (std::size_t i = 0; previous != nullptr && i < previous->size() && !site->origins; ++i) {
      if (same_origin_options(previous->at(i).origin_options, site->origin_options))
        site->origins = previous->at(i).origins;
    }
    if (!site->origins) {
      auto group = upstream::make_shared_group(site->origin_options, parts.health.get());
      if (!group) return Failure(group.error());
      site->origins = *std::move(group);
    }
    site->budget_share = origin_budget_share(config, site_config);
    if (!site_config.rules.empty()) {
      site->rules = std::make_shared<const RuleSet>(std::move(site->config.rules));
      site->config.rules.clear();
      if (auto checked = table->effective_sites_->preload_rules(*site); !checked)
        return Failure(checked.error());
    }
    auto access = SiteAccessPolicy::make(site->config, site->rules, reach,
                                         parts.keys == nullptr ? own_keys : *parts.keys);
    if (!access) return Failure(access.error());
    site->access = *std::move(access);
    sites.push_back(std::move(site));
  }
  // Modify state shared with the previous table only now, when the reload can no longer fail.
  SiteSeriesRegistry own_registry;
  std::vector<std::shared_ptr<SiteMetricSeries>> series =
      (parts.series == nullptr ? own_registry : *parts.series).assign_series(config);
  for (std::size_t i = 0; i < sites.size(); ++i) {
    sites[i]->series = std::move(series[i]);
    upstream::set_origin_budget_share(*sites[i]->origins, sites[i]->budget_share);
    table->add(std::move(sites[i]));
  }
  return table;
}

void SiteTable::add(std::unique_ptr<Site> site) {
  const std::size_t index = sites_.size();
  for (const config::HostPattern& pattern : site->config.hosts) {
    switch (pattern.kind) {
      case config::HostPattern::Kind::kExact:
        exact_.emplace(pattern.name, index);
        break;
      case config::HostPattern::Kind::kWildcard:
        wildcard_.emplace(pattern.name, index);
        break;
      case config::HostPattern::Kind::kAny:
        any_ = index;
        break;
    }
  }
  sites_.push_back(std::move(site));
}

std::size_t SiteTable::find(std::string_view host) const {
  if (exact_.empty() && wildcard_.empty()) return any_;
  std::array<char, 256> buffer;
  const std::string_view name = lower(host, buffer);
  if (const auto found = exact_.find(name); found != exact_.end()) return found->second;
  if (!region_hosts_.empty() && region_hosts_.split_regional_name(name)) return kRegionHost;
  if (!wildcard_.empty()) {
    for (std::size_t dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
      if (const auto found = wildcard_.find(name.substr(dot + 1)); found != wildcard_.end())
        return found->second;
    }
  }
  return any_;
}

}  // namespace meridian::edge
