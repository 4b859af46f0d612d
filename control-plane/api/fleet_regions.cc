#include "control-plane/api/fleet_regions.h"

#include <utility>

#include "control-plane/api/computation.h"
#include "control-plane/api/config_change.h"

namespace meridian::control {

void FleetRegions::check(const ApiRequest& request, const std::string& region, std::function<void()> go_on) {
  const Query insists = query_value(request.query, "new_region");
  if (insists.is_broken || (insists.value && *insists.value != "true"))
    return request.answer(problem(400, "query", "The query may have new_region=true, once."));
  const auto& versions = log_.state()->config().versions();
  if (insists.value || versions.empty()) return go_on();
  if (versions.back()->digest == digest_) return judge(request, region, go_on);
  const auto read = [newest = versions.back()] {
    std::set<std::string> names;
    for (const config::FleetRegionConfig& each : document_of(newest.get()).regions) names.insert(each.name);
    return names;
  };
  compute(reads_, thread_, request, read,
          [this, request, region, digest = versions.back()->digest,
           go_on = std::move(go_on)](std::set<std::string> names) {
            digest_ = digest;
            names_ = std::move(names);
            judge(request, region, go_on);
          });
}

// Where one edge has been added before its region, others may follow.
void FleetRegions::judge(const ApiRequest& request, const std::string& region,
                         const std::function<void()>& go_on) const {
  std::set<std::string> known = names_;
  for (const auto& [name, edge] : log_.state()->members().edges()) known.insert(edge.region);
  if (names_.empty() || known.contains(region)) return go_on();
  const std::string sentence =
      unknown_name("'" + region + "' is not a region of the fleet", known).error().context;
  request.answer(problem(422, "unknown-region",
                         sentence + ". Add the region to the fleet's configuration first, or accept it as a "
                                    "new region with --new-region (in the API: ?new_region=true)."));
}

}  // namespace meridian::control
