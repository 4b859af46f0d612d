#pragma once

#include <string>

#include "edge/sites/site.h"
#include "lib/http/target_uri.h"

namespace meridian::edge {

// The value of Location by the site's `redirect`. `request`: its whole target.
std::string redirect_location(const Site& site, const http::TargetKey& request);

}  // namespace meridian::edge
