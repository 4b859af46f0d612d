#pragma once

#include <string>
#include <string_view>

#include "edge/server/server.h"

namespace meridian::edge {

// The JSON that the admin listener reports, without white space. The members of each object are in
// alphabetical order; scripts rely on that order. Main thread only.

// For /readyz; `status` says whether the edge is ready.
std::string readiness_json(const Server& server, std::string_view status);
// For /v1/origins.
std::string origins_json(const SiteTable& sites);
// For /v1/cache.
std::string tiers_json(const CacheStack& cache);
// For /v1/cache/mrc: the miss ratio with other sizes of RAM, from a sixteenth of it to 64 times as much.
std::string miss_ratio_json(const MissRatioCurve& sampled, const TierStats& tier);

}  // namespace meridian::edge
