#pragma once

#include <string>
#include <string_view>

#include "edge/server/server.h"

namespace meridian::edge {

// JSON responses of the admin listener, without whitespace. Object members are in alphabetical order, which
// scripts rely on. Main thread only.

// Returns the body of /readyz. `status` is the readiness state.
std::string readiness_json(const Server& server, std::string_view status);
// Returns the JSON body of /v1/origins: the health and counters of each origin.
std::string origin_status_json(const SiteTable& sites);
// Returns the JSON body of /v1/cache: the statistics of each cache tier.
std::string cache_tier_stats_json(const TieredCache& cache);
// Returns the body of /v1/cache/mrc: the estimated miss ratio for RAM sizes from 1/16 to 64 times the current
// size.
std::string miss_ratio_curve_json(const MissRatioCurve& sampled, const TierStats& tier);

}  // namespace meridian::edge
