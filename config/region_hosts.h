#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "config/edge_config.h"

namespace meridian::config {

// The names by which clients reach a site in one region, as `region_redirect.host` says:
// "eu-west.shop.example.test" for the host shop.example.test. Only hosts that the site names in full have
// them. Immutable.
class RegionHosts {
 public:
  // No host has such names.
  RegionHosts() = default;
  RegionHosts(const std::vector<SiteConfig>& sites, const std::vector<std::string>& regions);

  bool empty() const { return hosts_.empty(); }

  struct RegionAndHost {
    std::string_view region;
    std::string_view host;  // of the site
  };
  // `name`: in lower case, without port. Returns nullopt if `name` is not a site's name in a region.
  std::optional<RegionAndHost> find(std::string_view name) const;
  // The name that find() takes for this region and host; "": there is none.
  std::string regional_name(std::string_view region, std::string_view host) const;
  // The same for authorities as clients write them, whose port stays: from the site's own host to its name in
  // a region, and back. "": there is none.
  std::string to_regional_authority(std::string_view region, std::string_view authority) const;
  std::string to_site_authority(std::string_view authority) const;

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
  };
  using StringMap = std::unordered_map<std::string, std::string, Hash, std::equal_to<>>;

  StringMap suffixes_;  // by host: what follows the region in its names
  StringMap hosts_;     // by tail
  std::unordered_set<std::string, Hash, std::equal_to<>> regions_;
  std::vector<std::size_t> lengths_;  // of their names, the longest first, each once
};

// The suffix after the region in the names that the site has for this host; "": it has none.
std::string region_host_suffix(const SiteConfig& site, const HostPattern& host);

}  // namespace meridian::config
