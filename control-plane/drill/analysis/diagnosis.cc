#include "control-plane/drill/analysis/diagnosis.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <set>

#include "control-plane/drill/analysis/failover_explanation.h"
#include "control-plane/drill/environment/lab_deployment.h"
#include "control-plane/drill/report/number_format.h"

namespace meridian::drill {
namespace {

std::string per_second(double load) { return format_count(static_cast<std::uint64_t>(std::ceil(load))); }

// Returns the regions with a fault for which `matches` returns true.
RegionNames regions_with(const FaultEvidence& seen, const std::function<bool(Fault)>& matches) {
  RegionNames names;
  if (matches(seen.fault)) names.insert(seen.region);
  for (const FurtherFault& further : seen.further_faults) {
    if (matches(parse_fault(further.fault).value_or(Fault::kNetwork))) names.insert(further.region);
  }
  return names;
}

RegionNames with_regions(RegionNames names, const RegionNames& more) {
  names.insert(more.begin(), more.end());
  return names;
}

// Finds the flaws of the configuration that one drill shows, and orders them with its other causes.
class CauseFinder {
 public:
  CauseFinder(const LabDeployment& setup, const FaultEvidence& seen)
      : setup_(setup), evidence_(seen), name_(seen.region) {}

  std::vector<FailureCause> causes() const {
    std::vector<FailureCause> found;
    for (const std::optional<FailureCause>& flaw :
         {harmful_move(), shield(), origins(), serving_regions(), name_servers()}) {
      if (flaw) found.push_back(*flaw);
    }
    if (found.empty() && evidence_.last_failure_us > 0)
      found.push_back(explain_failed_requests(setup_, evidence_));
    for (const std::optional<FailureCause>& cause :
         {missed_move(), other_sites(), origins_of_other_sites()}) {
      if (cause) found.push_back(*cause);
    }
    std::stable_partition(found.begin(), found.end(), [](const FailureCause& each) { return each.is_flaw; });
    for (const std::string& warning : evidence_.lab_warnings)
      found.push_back({kNoEffectLabel, warning, "", "This run says nothing about that fault."});
    if (std::optional<FailureCause> shortage = detect_failover_capacity_gap(setup_, name_);
        shortage && (loses_region() || evidence_.answer_us)) {
      // Mention the capacity shortage without failing this drill. `meridian drill all` reports capacity in a
      // separate row.
      shortage->is_flaw = false;
      found.push_back(*shortage);
    }
    if (evidence_.has_recovered && evidence_.stale_last_failure_us > evidence_.last_failure_us + kSecondUs)
      found.push_back(stale());
    return found;
  }

 private:
  bool loses_region() const {
    return is_whole_region_outage(evidence_.fault) || evidence_.fault == Fault::kDrain;
  }
  // Returns the regions whose servers of one kind are lost. `fails_by_network` tells whether the errors of a
  // lasting network fault point to such servers.
  RegionNames regions_without_servers(bool fails_by_network) const {
    return regions_with(evidence_, [&](Fault fault) {
      return is_whole_region_outage(fault) ||
             (is_partial_network_fault(fault) && !evidence_.has_recovered && fails_by_network);
    });
  }
  // Returns the sites whose origins are all in these regions.
  std::set<std::string> sites_without_origin(const RegionNames& lost) const {
    std::set<std::string> here, elsewhere;
    for (const LabDeployment::Origin& each : setup_.origins) {
      const std::vector<std::string> sites = each.sites.value_or(std::vector{setup_.site});
      (lost.contains(each.region) ? here : elsewhere).insert(sites.begin(), sites.end());
    }
    std::erase_if(here, [&](const std::string& site) { return elsewhere.contains(site); });
    return here;
  }
  // Returns those of the regions that have an origin of the drilled site, if no other region has one.
  RegionNames with_all_origins(RegionNames lost) const {
    if (!sites_without_origin(lost).contains(setup_.site)) return {};
    std::erase_if(lost, [&](const std::string& region) {
      return std::ranges::count(setup_.origins, region, &LabDeployment::Origin::region) == 0;
    });
    return lost;
  }

  std::optional<FailureCause> harmful_move() const {
    if (evidence_.findings.harmful_move.empty()) return std::nullopt;
    return FailureCause{kHarmfulMoveLabel, evidence_.findings.harmful_move, "observe",
                        "Add an observer in another location: a region, or a node with `observe`.", true};
  }

  std::optional<FailureCause> missed_move() const {
    if (evidence_.findings.missed_move.empty()) return std::nullopt;
    return FailureCause{
        kMissedMoveLabel, evidence_.findings.missed_move, "observe",
        "Run an observer in the network of these clients, or be ready to use `meridian region drain`."};
  }

  // Names the sites that only the lost regions may serve. serving_regions() covers the drilled site.
  std::optional<FailureCause> other_sites() const {
    const std::vector<std::string> sites = setup_.sites_without(lost_);
    // No configuration survives the loss of all regions.
    if (lost_.empty() || (lost_.size() > 1 && lost_.size() == setup_.regions.size()) || sites.empty() ||
        (lost_ == RegionNames{name_} && sites == std::vector{setup_.site}))
      return std::nullopt;
    return FailureCause{kSitesWithoutRegionLabel, setup_.describe_sites_without(lost_), "serve_from",
                        "Let another region serve them: see `serve_from` and `regions`.", true};
  }

  // origins() covers the drilled site.
  std::optional<FailureCause> origins_of_other_sites() const {
    const RegionNames lost = regions_without_servers(false);
    std::set<std::string> sites = sites_without_origin(lost);
    sites.erase(setup_.site);
    if (sites.empty()) return std::nullopt;
    const std::string more =
        sites.size() > 1 ? " and of " + format_count_with_noun(sites.size() - 1, "other site") : "";
    return FailureCause{
        kSitesWithoutOriginLabel,
        "Every origin of " + *sites.begin() + more + " is in " + join_region_names(lost) + ".", "origins",
        "Add an origin in another region to `origins`.", true};
  }

  std::optional<FailureCause> shield() const {
    if (setup_.shield != name_ || !(loses_region() || evidence_.fault == Fault::kOriginCut))
      return std::nullopt;
    const std::string label = "shield without fallback";
    const std::string start = name_ + " is the shield of " + setup_.site + ", and has no fallback: ";
    if (setup_.are_only({name_}, &LabDeployment::Region::may_serve)) {
      return FailureCause{label, start + "no other region may serve the site.", "serve_from",
                          "Allow a second region in `serve_from`, which then takes over as the shield.",
                          true};
    }
    if (!is_whole_region_outage(evidence_.fault) || with_all_origins({name_}).empty()) return std::nullopt;
    return FailureCause{label, start + "the region that takes over finds no origin outside of " + name_ + ".",
                        "origins", "Add an origin outside of the `shield` region to `origins`.", true};
  }

  std::optional<FailureCause> origins() const {
    const RegionNames lost = with_all_origins(
        with_regions(regions_without_servers(evidence_.fails_elsewhere),
                     regions_with(evidence_, [](Fault fault) { return fault == Fault::kOrigin503; })));
    if (lost.empty()) return std::nullopt;
    return FailureCause{
        lost.size() == 1 ? "single origin region" : "all origins lost",
        "Every origin of " + setup_.site + " is in " + join_region_names(lost) +
            (lost.size() == 1 ? ". Without it" : ". Without them") +
            ", each request that no cache can answer fails in all regions.",
        "origins", "Add an origin in another region to `origins`, with `backup: true` for a standby.", true};
  }

  std::optional<FailureCause> serving_regions() const {
    const bool needs_other_region = lost_.contains(name_) || !evidence_.has_recovered;
    if (!needs_other_region || !affects_region_edges(evidence_.fault) ||
        !setup_.are_only({name_}, &LabDeployment::Region::may_serve))
      return std::nullopt;
    const bool is_alone = setup_.regions.size() == 1;
    return FailureCause{
        "no other region",
        name_ + " is the only region that may serve " + setup_.site + ", so its clients cannot move.",
        is_alone ? "regions" : "serve_from",
        is_alone ? "Add a region to `regions`." : "Allow a second region in `serve_from`.", true};
  }

  std::optional<FailureCause> name_servers() const {
    RegionNames lost = regions_without_servers(evidence_.last_outcome == RequestOutcome::kNoAddress);
    if (setup_.has_outside_name_server || !setup_.are_only(lost, &LabDeployment::Region::has_name_server))
      return std::nullopt;
    std::erase_if(lost,
                  [&](const std::string& region) { return !setup_.find_region(region)->has_name_server; });
    return FailureCause{
        lost.size() == 1 ? "single DNS region" : "all name servers lost",
        "Every name server is in " + join_region_names(lost) +
            (lost.size() == 1 ? ". Without it" : ". Without them") + ", no client can resolve the site.",
        "steering.name_servers", "Run a name server in another region: `steering.name_servers`.", true};
  }

  FailureCause stale() const {
    return {"TTL ignored",
            "Clients that keep a DNS answer beyond its TTL, or keep a failing connection, had errors for " +
                format_duration_us(evidence_.stale_last_failure_us) + ".",
            "stand_in",
            "DNS cannot move these clients. A `stand_in` or anycast moves the address instead, and "
            "`serve_from.next` gives browsers a second one."};
  }

  const LabDeployment& setup_;
  const FaultEvidence& evidence_;
  const std::string& name_;
  // The regions that serve no clients, by the kind of their fault or by measurement.
  const RegionNames lost_ = with_regions(evidence_.closed_regions, regions_with(evidence_, [](Fault fault) {
                                           return is_whole_region_outage(fault) || fault == Fault::kDrain;
                                         }));
};

}  // namespace

DrillDiagnosis diagnose_failures(const LabDeployment& setup, FaultEvidence evidence) {
  std::vector<FailureCause> causes = CauseFinder(setup, evidence).causes();
  return {std::move(evidence), std::move(causes)};
}

std::optional<FailureCause> detect_failover_capacity_gap(const LabDeployment& setup,
                                                         const std::string& region) {
  const LabDeployment::Region* const lost = setup.find_region(region);
  if (lost == nullptr || lost->excess <= 0) return std::nullopt;
  return FailureCause{"too little spare capacity",
                      "By the steering plan " + region + " serves " + per_second(lost->load) + " of " +
                          per_second(setup.total_load()) + " requests/s. Without it, the other regions get " +
                          per_second(lost->excess) + " requests/s more than their capacity.",
                      "capacity",
                      "Raise the `capacity` of the other regions by " + per_second(lost->excess) +
                          " in total, or add a region. Check that `steering.load` is your real peak.",
                      true};
}

std::optional<FailureCause> detect_too_few_health_observers(const LabDeployment& setup) {
  if (setup.regions.size() != 2 || setup.has_outside_name_server) return std::nullopt;
  return FailureCause{
      "no third observer",
      "Only " + setup.regions[0].name + " and " + setup.regions[1].name +
          " observe each other. Without a third observer, neither can tell a broken link from a "
          "dead region, and a single vote decides.",
      "regions",
      "Add a third region to `regions`; with `weight: 0` it only observes. A name server "
      "in a third location (`steering.name_servers`) also does.",
      true};
}

std::vector<std::string> format_failure_causes(const DrillDiagnosis& diagnosis) {
  std::vector<std::string> lines;
  lines.reserve(diagnosis.causes.size());
  for (const FailureCause& cause : diagnosis.causes)
    lines.push_back(cause.fix.empty() ? cause.why : cause.why + " " + cause.fix);
  return lines;
}

}  // namespace meridian::drill
