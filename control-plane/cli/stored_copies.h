#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::cli {

// The copy that an edge has stored for a URL, in words.
struct EdgeCacheStatus {
  std::string edge;
  std::string copy;
};

// Asks each of `edges` (members of GET /v1/edges) as its clients do, one after the other and for a short
// time. The request does not reach an origin: an edge that has nothing stored says so.
[[nodiscard]] Result<std::vector<EdgeCacheStatus>> probe_edge_caches(const std::vector<wire::Json>& edges,
                                                                     const std::string& url);

}  // namespace meridian::cli
