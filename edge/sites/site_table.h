#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "config/edge_config.h"
#include "config/regional_host_names.h"
#include "edge/peers/peer_table.h"
#include "edge/sites/effective_site_cache.h"
#include "edge/sites/site.h"
#include "lib/base/result.h"

namespace meridian::edge {

// Dependencies of a SiteTable besides the configuration. Each may be nullptr.
struct SiteTableDependencies {
  std::shared_ptr<const PeerCredentials> credentials = {};  // passed on to PeerTable

  // Health state of origins that have `health_check`. If nullptr, origins are not probed.
  std::shared_ptr<upstream::ServerHealthRegistry> health = {};
  RegionOutageTracker* region_outages = nullptr;  // passed on to PeerTable; must outlive the table
  SiteSeriesRegistry* series = nullptr;  // retains the sites' counters across reloads; may be nullptr
  KeySourceRegistry* keys = nullptr;     // retains keys and user lists across reloads; may be nullptr
};

// All configured sites, with lookup by host name. Immutable: a reload builds a new table and swaps it in.
class SiteTable {
 public:
  // Builds a table. Origins with unchanged options keep their state (circuit breakers, counters) from
  // `previous`, which may be nullptr.
  [[nodiscard]] static Result<std::shared_ptr<const SiteTable>> make(const config::EdgeConfig& config,
                                                                     const SiteTable* previous,
                                                                     const SiteTableDependencies& parts = {});
  // find() returns the index of the site for a host. It prefers an exact match, then the longest wildcard,
  // then "*". It has two special results:
  // - kNone: no site matches the host.
  // - kRegionHost: the host is a site's regional host name, which region_hosts() resolves.
  static constexpr std::size_t kNone = static_cast<std::size_t>(-1);
  static constexpr std::size_t kRegionHost = kNone - 1;
  std::size_t find(std::string_view host) const;
  const Site& at(std::size_t index) const { return *sites_[index]; }
  const std::shared_ptr<const Site>& shared_site(std::size_t index) const { return sites_[index]; }
  std::size_t size() const { return sites_.size(); }
  const config::EdgeConfig& config() const { return config_; }
  const config::RegionalHostNames& region_hosts() const { return region_hosts_; }
  // Returns the table of peer edges, or nullptr if there are none.
  const std::shared_ptr<const PeerTable>& peers() const { return peers_; }
  // Returns the cache of sites with rules applied.
  EffectiveSiteCache& effective_sites() const { return *effective_sites_; }

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
  };
  using SiteIndexByHost = std::unordered_map<std::string, std::size_t, Hash, std::equal_to<>>;

  void add(std::unique_ptr<Site> site);

  config::EdgeConfig config_;
  std::shared_ptr<const PeerTable> peers_;
  std::unique_ptr<EffectiveSiteCache> effective_sites_;
  std::vector<std::shared_ptr<const Site>> sites_;
  SiteIndexByHost exact_;
  SiteIndexByHost wildcard_;  // keyed by the suffix after "*."
  std::size_t any_ = kNone;
  config::RegionalHostNames region_hosts_;
};

}  // namespace meridian::edge
