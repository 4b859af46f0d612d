#pragma once

#include "config/edge_config.h"

namespace meridian::edge {

// Returns the fraction of a site's origin budgets that this edge may use. The shares of all edges add up to 1
// without coordination, so they hold during a partition. If the site has a shield, that region's edges
// together get one half. All other edges share the other half, for requests that bypass the shield and for
// shield outages.
double origin_budget_share(const config::EdgeConfig& config, const config::SiteConfig& site);

}  // namespace meridian::edge
