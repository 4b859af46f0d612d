#include "control-plane/api/configuration/site_change_permission.h"

#include <string>

#include "config/fleet/tenant_permission.h"

namespace meridian::control {

std::optional<ApiResponse> refuse_change_beyond_token_sites(const ApiToken& token,
                                                            const config::FleetConfig& before,
                                                            const ValidatedConfig& wanted) {
  const auto refuse = [](const std::string& action) {
    return problem_response(403, "site", "The token is limited to some sites, so it may not " + action + ".");
  };
  if (!wanted.request.stages.empty() || wanted.request.error_budget_ppm)
    return refuse("choose the stages or the error budget");
  const std::string action = config::forbidden_tenant_change(
      before, wanted.document, [&](std::string_view site) { return token.allows_site(site); });
  if (!action.empty()) return refuse(action);
  return std::nullopt;
}

}  // namespace meridian::control
