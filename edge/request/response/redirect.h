#pragma once

#include <string>

#include "edge/sites/site.h"
#include "lib/http/target_uri.h"

namespace meridian::edge {

// Returns the Location value for the site's `redirect`. `request` is the request's full target.
std::string redirect_location(const Site& site, const http::UrlCacheKey& request);

}  // namespace meridian::edge
