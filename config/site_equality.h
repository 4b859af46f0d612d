#pragma once

#include "config/edge_config.h"

namespace meridian::config {

// Returns true if every key of the two sites, and of their rules, has the same value. Does not allocate.
bool is_same_site(const SiteConfig& a, const SiteConfig& b);

}  // namespace meridian::config
