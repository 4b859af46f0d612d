#include "control-plane/api/site_change_permission.h"

#include <algorithm>
#include <string>

#include "config/fleet_diff.h"
#include "config/site_resources.h"

namespace meridian::control {
namespace {

const config::SiteConfig& site_named(const config::FleetConfig& fleet, const std::string& name) {
  return *std::find_if(fleet.sites.begin(), fleet.sites.end(),
                       [&name](const config::SiteConfig& site) { return site.name == name; });
}

// Returns what the token may not do, as the end of a sentence, or "" if the change is allowed.
std::string forbidden_site_change(const ApiToken& token, const config::FleetConfigChange& change,
                                  const config::FleetConfig& before, const config::FleetConfig& after) {
  // This answer has no names or values, because they belong to other sites.
  if (change.part != "site" || !token.allows_site(change.name))
    return "change other parts of the configuration. The rest of the document must equal the newest version";
  if (change.kind != config::ChangeKind::kChanged) return "add or remove a site";
  const config::SiteConfig& old_site = site_named(before, change.name);
  const config::SiteConfig& new_site = site_named(after, change.name);
  if (old_site.hosts != new_site.hosts) return "change a site's `hosts`";
  const std::set<std::string> allowed = config::files_and_secrets_of(old_site);
  for (const std::string& resource : config::files_and_secrets_of(new_site)) {
    if (!allowed.contains(resource)) return "make a site use " + resource;
  }
  return {};
}

}  // namespace

std::optional<ApiResponse> refuse_change_beyond_token_sites(const ApiToken& token,
                                                            const config::FleetConfig& before,
                                                            const ValidatedConfig& wanted) {
  const auto refuse = [](const std::string& action) {
    return problem_response(403, "site", "The token is limited to some sites, so it may not " + action + ".");
  };
  if (!wanted.request.stages.empty() || wanted.request.error_budget_ppm)
    return refuse("choose the stages or the error budget");
  for (const config::FleetConfigChange& change : config::diff_fleet_configs(before, wanted.document)) {
    const std::string action = forbidden_site_change(token, change, before, wanted.document);
    if (!action.empty()) return refuse(action);
  }
  return std::nullopt;
}

}  // namespace meridian::control
