#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "config/edge_config.h"
#include "config/region_hosts.h"
#include "edge/peers/peer_table.h"
#include "edge/sites/rule_outcomes.h"
#include "edge/sites/site.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The parts that a table needs besides the configuration. Each may be nullptr.
struct SiteTableDependencies {
  std::shared_ptr<const PeerCredentials> credentials = {};  // as PeerTable takes them
  // Where origins with `health_check` find out which of them are down; nullptr: nobody probes them.
  std::shared_ptr<upstream::ServerHealthRegistry> health = {};
  RegionOutageTracker* lost = nullptr;  // as PeerTable takes it; outlives the table
  SiteSeriesRegistry* series =
      nullptr;                        // keeps the sites' counters across tables; nullptr: they are not kept
  KeySourceRegistry* keys = nullptr;  // keeps keys and users across tables; nullptr: they are not kept
};

// All sites, and the site of each host. Immutable: a reload makes a new table and swaps it in whole.
class SiteTable {
 public:
  // Origins whose options did not change keep their state (breakers, counts) from `previous`, which may be
  // nullptr.
  [[nodiscard]] static Result<std::shared_ptr<const SiteTable>> make(const config::EdgeConfig& config,
                                                                     const SiteTable* previous,
                                                                     const SiteTableDependencies& parts = {});
  // The index of the site for this host (without port, any case): the exact name, else the longest wildcard,
  // else "*". kNone when no site has it. kRegionHost: it is the name of a site in a region, and
  // region_hosts() says for which host.
  static constexpr std::size_t kNone = static_cast<std::size_t>(-1);
  static constexpr std::size_t kRegionHost = kNone - 1;
  std::size_t find(std::string_view host) const;
  const Site& at(std::size_t index) const { return *sites_[index]; }
  const std::shared_ptr<const Site>& shared_site(std::size_t index) const { return sites_[index]; }
  std::size_t size() const { return sites_.size(); }
  const config::EdgeConfig& config() const { return config_; }
  const config::RegionHosts& region_hosts() const { return region_hosts_; }
  // The other edges; nullptr: there are none.
  const std::shared_ptr<const PeerTable>& peers() const { return peers_; }
  // The sites as their rules make them.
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
  SiteIndexByHost wildcard_;  // by the suffix after "*."
  std::size_t any_ = kNone;
  config::RegionHosts region_hosts_;
};

}  // namespace meridian::edge
