#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "control-plane/log/tokens.h"

namespace meridian::control {

// Returns the name under which a token's use of the node is counted: "" for a token of the whole fleet.
inline std::string tenant_of(const ApiToken& token) {
  return token.is_site_scoped() ? token.sites.front() : "";
}

// Returns true if `tenant` may add one to `holders`, which may have `limit` members. A tenant must leave as
// many places free as it holds, so places remain for other tenants, and the last one for the fleet's
// operators.
template <class Holders, class TenantOfHolder>
bool has_place_for(std::string_view tenant, const Holders& holders, std::size_t limit,
                   TenantOfHolder tenant_of_holder) {
  const std::size_t kept_free =
      tenant.empty() ? 0
                     : 1 + static_cast<std::size_t>(std::ranges::count(holders, tenant, tenant_of_holder));
  return holders.size() + kept_free < limit;
}

}  // namespace meridian::control
