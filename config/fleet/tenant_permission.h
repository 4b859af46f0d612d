#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "config/schema/fleet_config.h"

namespace meridian::config {

// Decides whether a tenant, who owns the sites for whose names `owns` holds, may replace `before` by `after`.
// Returns "" if so, and otherwise the end of a sentence that begins with "It may not". That text has no name
// or value of another site.
//
// A key that reaches nothing may have any value. Any other value must be one that the site has already, or
// one that the rule for its reach allows; docs/operate/tenants.md lists these rules.
std::string forbidden_tenant_change(const FleetConfig& before, const FleetConfig& after,
                                    const std::function<bool(std::string_view)>& owns);

}  // namespace meridian::config
