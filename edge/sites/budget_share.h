#pragma once

#include "config/edge_config.h"

namespace meridian::edge {

// The part of a site's origin budgets that this edge may use. The shares of all edges add up to 1 without any
// messages between them, so that they hold while edges or the control plane are cut off. For a site with a
// shield, the edges of that region have one half together, and all others the other half, which is for
// requests that bypass the shield and for the time without it.
double origin_budget_share(const config::EdgeConfig& config, const config::SiteConfig& site);

}  // namespace meridian::edge
