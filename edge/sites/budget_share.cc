#include "edge/sites/budget_share.h"

#include <algorithm>

namespace meridian::edge {
namespace {

std::size_t edges_in(const config::EdgeConfig& config, const std::string& region) {
  if (region == config.region && config.peers) return config.peers->members.size();
  const auto found = std::find_if(config.regions.begin(), config.regions.end(),
                                  [&](const config::RegionConfig& each) { return each.name == region; });
  return found == config.regions.end() ? 0 : found->edges.size();
}

}  // namespace

double origin_budget_share(const config::EdgeConfig& config, const config::SiteConfig& site) {
  const std::size_t all = std::max<std::size_t>(config.edges, 1);
  const std::size_t in_shield = site.shield.empty() ? 0 : edges_in(config, site.shield);
  if (in_shield == 0 || in_shield >= all) return 1.0 / static_cast<double>(all);
  // An edge in the site's shield region counts as part of the shield only if it has a `peers` section.
  // Without one, other edges cannot fetch through it.
  const bool is_in_shield = site.shield == config.region && config.peers;
  return 0.5 / static_cast<double>(is_in_shield ? in_shield : all - in_shield);
}

}  // namespace meridian::edge
