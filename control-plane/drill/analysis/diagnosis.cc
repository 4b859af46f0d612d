#include "control-plane/drill/analysis/diagnosis.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "control-plane/drill/environment/lab_deployment.h"
#include "control-plane/drill/report/number_format.h"
#include "lib/wire/problem_catalogue.h"

namespace meridian::drill {
namespace {

std::string per_second(double load) { return format_count(static_cast<std::uint64_t>(std::ceil(load))); }

// Finds the causes of one drill's failures from its evidence. Implements diagnose_failures().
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
    if (found.empty() && evidence_.last_failure_us > 0) {
      FaultEvidence last = evidence_;
      if (const std::optional<FurtherFault>& further = evidence_.further_cause) {
        last.region = further->region;
        last.fault = parse_fault(further->fault).value_or(Fault::kNetwork);
      }
      found.push_back(CauseFinder(setup_, last).explain_failed_requests());
    }
    for (const std::optional<FailureCause>& cause :
         {missed_move(), other_sites(), origins_of_other_sites()}) {
      if (cause) found.push_back(*cause);
    }
    std::stable_partition(found.begin(), found.end(), [](const FailureCause& each) { return each.is_flaw; });
    for (const std::string& warning : evidence_.lab_warnings)
      found.push_back({kNoEffectLabel, warning, "", "This run says nothing about that fault."});
    if (std::optional<FailureCause> shortage = detect_failover_capacity_gap(setup_, name_);
        shortage && loses_region()) {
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
  // Returns true if the boolean member `property` is true for the faulty region and false for all other
  // regions.
  bool is_only(bool LabDeployment::Region::*property) const {
    return !setup_.regions.empty() &&
           std::all_of(setup_.regions.begin(), setup_.regions.end(), [&](const LabDeployment::Region& each) {
             return each.*property == (each.name == name_);
           });
  }
  // Returns the sites whose origins are all in the faulty region.
  std::set<std::string> sites_without_origin() const {
    std::set<std::string> here, elsewhere;
    for (const LabDeployment::Origin& each : setup_.origins) {
      const std::vector<std::string> sites = each.sites.value_or(std::vector{setup_.site});
      (each.region == name_ ? here : elsewhere).insert(sites.begin(), sites.end());
    }
    std::erase_if(here, [&](const std::string& site) { return elsewhere.contains(site); });
    return here;
  }
  bool has_all_origins() const { return sites_without_origin().contains(setup_.site); }
  bool has_primary_origin() const {
    return std::any_of(setup_.origins.begin(), setup_.origins.end(), [&](const LabDeployment::Origin& each) {
      return each.region == name_ && !each.is_backup;
    });
  }

  bool has_lasting_network_errors() const {
    return is_partial_network_fault(evidence_.fault) && !evidence_.has_recovered;
  }

  std::optional<FailureCause> harmful_move() const {
    if (evidence_.findings.harmful_move.empty()) return std::nullopt;
    return FailureCause{"worse than no failover", evidence_.findings.harmful_move, "observe",
                        "Add an observer in another location: a region, or a node with `observe`.", true};
  }

  std::optional<FailureCause> missed_move() const {
    if (evidence_.findings.missed_move.empty()) return std::nullopt;
    return FailureCause{
        kMissedMoveLabel, evidence_.findings.missed_move, "observe",
        "Run an observer in the network of these clients, or be ready to use `meridian region drain`."};
  }

  // Names the sites that only this region may serve. serving_regions() covers the drilled site.
  std::optional<FailureCause> other_sites() const {
    const LabDeployment::Region* const region = setup_.find_region(name_);
    if (region == nullptr || !loses_region() || region->exclusive_sites.empty() ||
        region->exclusive_sites == std::vector{setup_.site})
      return std::nullopt;
    return FailureCause{"sites without a region", region->describe_exclusive_sites(), "serve_from",
                        "Let a second region serve them: see `serve_from` and `regions`.", true};
  }

  // origins() covers the drilled site.
  std::optional<FailureCause> origins_of_other_sites() const {
    std::set<std::string> sites = sites_without_origin();
    sites.erase(setup_.site);
    if (sites.empty() || !is_whole_region_outage(evidence_.fault)) return std::nullopt;
    const std::string more =
        sites.size() > 1 ? " and of " + format_count_with_noun(sites.size() - 1, "other site") : "";
    return FailureCause{"sites without an origin",
                        "Every origin of " + *sites.begin() + more + " is in " + name_ + ".", "origins",
                        "Add an origin in another region to `origins`.", true};
  }

  std::optional<FailureCause> shield() const {
    if (setup_.shield != name_ || !(loses_region() || evidence_.fault == Fault::kOriginCut))
      return std::nullopt;
    const std::string label = "shield without fallback";
    const std::string start = name_ + " is the shield of " + setup_.site + ", and has no fallback: ";
    if (is_only(&LabDeployment::Region::may_serve)) {
      return FailureCause{label, start + "no other region may serve the site.", "serve_from",
                          "Allow a second region in `serve_from`, which then takes over as the shield.",
                          true};
    }
    if (!is_whole_region_outage(evidence_.fault) || !has_all_origins()) return std::nullopt;
    return FailureCause{label, start + "the region that takes over finds no origin outside of " + name_ + ".",
                        "origins", "Add an origin outside of the `shield` region to `origins`.", true};
  }

  std::optional<FailureCause> origins() const {
    if (!has_all_origins() ||
        !(is_whole_region_outage(evidence_.fault) || evidence_.fault == Fault::kOrigin503 ||
          (has_lasting_network_errors() && evidence_.fails_elsewhere)))
      return std::nullopt;
    return FailureCause{
        "single origin region",
        "Every origin of " + setup_.site + " is in " + name_ +
            ". Without it, each request that no cache can answer fails in all regions.",
        "origins", "Add an origin in another region to `origins`, with `backup: true` for a standby.", true};
  }

  std::optional<FailureCause> serving_regions() const {
    const bool needs_other_region = loses_region() || !evidence_.has_recovered;
    if (!needs_other_region || !affects_region_edges(evidence_.fault) ||
        !is_only(&LabDeployment::Region::may_serve))
      return std::nullopt;
    const bool is_alone = setup_.regions.size() == 1;
    return FailureCause{
        "no other region",
        name_ + " is the only region that may serve " + setup_.site + ", so its clients cannot move.",
        is_alone ? "regions" : "serve_from",
        is_alone ? "Add a region to `regions`." : "Allow a second region in `serve_from`.", true};
  }

  std::optional<FailureCause> name_servers() const {
    const bool loses_dns =
        is_whole_region_outage(evidence_.fault) ||
        (has_lasting_network_errors() && evidence_.last_outcome == RequestOutcome::kNoAddress);
    if (!loses_dns || setup_.has_outside_name_server || !is_only(&LabDeployment::Region::has_name_server))
      return std::nullopt;
    return FailureCause{"single DNS region",
                        "Every name server is in " + name_ + ". Without it, no client can resolve the site.",
                        "steering.name_servers",
                        "Run a name server in another region: `steering.name_servers`.", true};
  }

  FailureCause explain_failed_requests() const {
    if (evidence_.false_recoveries > 0) return unstable_verdict();
    return evidence_.has_recovered ? delay() : no_failover();
  }

  // Returns the time of the fleet's first reaction, unless it came too late to have ended any error. Name
  // servers can react without a verdict.
  std::optional<std::int64_t> detection_us() const {
    const std::int64_t first_us =
        std::min(evidence_.verdict_us.value_or(INT64_MAX), evidence_.answer_us.value_or(INT64_MAX));
    // A request that began before the reaction may have been rescued by it.
    constexpr std::int64_t kRescueUs = 3 * kSecondUs;
    return first_us <= evidence_.last_failure_us + kRescueUs ? std::optional(first_us) : std::nullopt;
  }

  FailureCause unstable_verdict() const {
    return {"unstable verdict",
            "The fleet found the fault, but declared " + name_ + " up again " +
                format_count_with_noun(evidence_.false_recoveries, "time") +
                " while the fault lasted, because some probes succeeded in a row.",
            "health.rise", "A higher `health.rise` keeps a region out that fails only part of the time."};
  }

  // Returns the cause of a slow failover, in which the errors stopped before the fault ended.
  FailureCause delay() const {
    const std::string end = "The last request of a client that honours the TTL failed after " +
                            format_duration_us(evidence_.last_failure_us) + ".";
    if (evidence_.fails_elsewhere || evidence_.fault == Fault::kOrigin503 ||
        evidence_.fault == Fault::kOriginCut) {
      return {"fetches rerouted",
              "Cache misses failed until the edges had found another path to an origin. " + end,
              setup_.has_origin_checks ? "upstream.connect_timeout" : "health_check",
              std::string("A lower `upstream.connect_timeout`") +
                  (setup_.has_origin_checks ? " or `health_check.interval`" : ", or a `health_check`,") +
                  " lets edges give up on an origin sooner."};
    }
    const std::optional<std::int64_t> detected_us = detection_us();
    if (is_partial_network_fault(evidence_.fault) && !detected_us) {
      return {
          "ended without failover", "The errors ended while the clients stayed in " + name_ + ". " + end,
          "upstream.connect_timeout",
          "If cache misses failed, a lower `upstream.connect_timeout` lets edges try another path sooner."};
    }
    std::string why;
    if (detected_us) why = "Detection took " + format_duration_us(*detected_us) + ". ";
    why += "Resolvers keep an answer for up to " + format_duration_us(setup_.ttl_ms * 1000) + ". " + end;
    // Clients leave failing addresses at once.
    if (evidence_.verdict && is_ill() && evidence_.verdict->faults.empty()) {
      return {"gradual move", name_ + " was ill, and lost a quarter of its clients in each TTL. " + why,
              "steering.ttl", "A lower `steering.ttl` moves clients sooner."};
    }
    if (detected_us.value_or(0) > setup_.ttl_ms * 1000) {
      return {"detection time", why, "health.timeout",
              "A lower `health.timeout` or `health.fall` detects the fault sooner."};
    }
    return {
        "cached DNS answers", why, "steering.ttl",
        "A lower `steering.ttl` moves clients sooner. `serve_from.next` gives browsers a second address."};
  }

  // Explains why requests kept failing until the fault ended. Checks the failover steps in order: health
  // probes, health verdict, DNS change. Returns the first step that did not happen as the cause.
  FailureCause no_failover() const {
    if (!setup_.has_health && affects_region_edges(evidence_.fault) && !evidence_.fails_elsewhere) {
      return {"no health checks", "The configuration has no `health` block, so nobody probed " + name_ + ".",
              "health", "Add `health: {}` to the configuration."};
    }
    if (evidence_.fault_us < evidence_.limit_us) {
      return {"fault too short",
              "The fault ended after " + format_duration_us(evidence_.fault_us) +
                  ", but with this TTL and these health settings a failover can take " +
                  format_duration_us(evidence_.limit_us) + ".",
              "steering.ttl", "Drill with a longer --for, or lower `steering.ttl`."};
    }
    if (evidence_.last_outcome == RequestOutcome::kNoAddress) {
      return {"no DNS answers", "Resolvers got no address for the site from the remaining name servers.",
              "steering.name_servers", "Run name servers in more regions: `steering.name_servers`."};
    }
    if (evidence_.is_everywhere && evidence_.findings.missed_move.empty()) {
      return {"fault in every region", "Every region had a fault, and none served these clients well.", "",
              "No failover helps against that."};
    }
    const LabDeployment::Region* const region = setup_.find_region(name_);
    if (evidence_.fault == Fault::kEdgeHang && evidence_.verdict_us && region != nullptr &&
        !region->anycast.empty()) {
      return {"anycast route stays", "The fleet found the hung edge, but routers kept sending clients to it.",
              "announce", "Check `announce` of the edges, and run BIRD with the output of `meridian bird`."};
    }
    if (setup_.shield == name_ && evidence_.fault == Fault::kErrors) {
      return {
          "shield passes errors on",
          name_ +
              " is the shield. Its 5xx responses reach the other regions until their edges bypass it, and "
              "only then can observers find a better region.",
          "shield", "Try a longer `--for`, or remove `shield`, so that each region asks the origin itself."};
    }
    const bool is_origin_fault = evidence_.fault == Fault::kOrigin503 ||
                                 (evidence_.fault == Fault::kOriginCut && setup_.shield == name_);
    if (evidence_.fails_elsewhere || is_origin_fault) return failing_fetches();
    if (!evidence_.verdict_us) return no_verdict();
    const std::string verdict =
        "The fleet found the fault after " + format_duration_us(*evidence_.verdict_us);
    if (is_ill() && evidence_.verdict->faults.empty() && !detect_failover_capacity_gap(setup_, name_)) {
      return {"gradual move",
              verdict + ", but an ill region loses at most a quarter of its clients in each TTL.",
              "steering.ttl", "A lower `steering.ttl` moves clients sooner."};
    }
    if (is_ill() && evidence_.verdict->faults.empty()) {
      return {"ill region keeps clients",
              verdict + ", but an ill region loses clients only as far as others have spare capacity.",
              "capacity", "Raise the `capacity` of the other regions."};
    }
    // A late verdict explains the errors, unless clients had the usual time to follow it.
    if (*evidence_.verdict_us + evidence_.limit_us - setup_.detection_ms * 1000 > evidence_.fault_us)
      return delay();
    if (evidence_.answer_us) {
      return {"DNS answers disagree",
              verdict + " and DNS answers changed after " + format_duration_us(*evidence_.answer_us) +
                  ", but some still led to " + name_ + ".",
              "steering.name_servers",
              region != nullptr && region->has_name_server
                  ? "A name server that is cut off with " + name_ +
                        " may not know whose fault that is. Run the name servers outside the regions."
                  : "Check that every name server reaches a control node and its peers."};
    }
    if (!setup_.has_outside_name_server && is_only(&LabDeployment::Region::has_name_server)) {
      return {"single DNS region",
              verdict + ", but every name server is in " + name_ + ", and shares the fault.",
              "steering.name_servers", "Run a name server in another region: `steering.name_servers`."};
    }
    return {"DNS did not change",
            verdict + (evidence_.map_us ? " and wrote a new map" : ", but wrote no new map") +
                ". The name servers kept answering with " + name_ + ".",
            "serve_from", "Check that `serve_from` and `weight` let another region take these clients."};
  }

  FailureCause failing_fetches() const {
    const std::string failures = " kept failing (" + std::string(name_of(evidence_.last_outcome)) + ")";
    if (is_partial_network_fault(evidence_.fault) && has_primary_origin()) {
      return {"origin stays in use",
              "Requests in other regions" + failures + ". Edges kept using the origin in " + name_ +
                  ", because enough of their probes reached it.",
              "origins", "Be ready to give that origin `backup: true` during such a fault."};
    }
    if (setup_.shield == name_ && evidence_.fault != Fault::kOrigin503) {
      return {"shield without fallback",
              "Requests in other regions" + failures + ": no region took over from the shield " + name_ + ".",
              "shield", "Let another region in `serve_from` reach an origin, or remove `shield`."};
    }
    return {"origin stays in use",
            "Requests to healthy edges" + failures + ": the edges did not switch to a working origin.",
            "health_check",
            setup_.has_origin_checks
                ? "Give `health_check` a `path` that fails when the app fails."
                : "Add a `health_check` to the site, or set `upstream.server_errors_count`."};
  }

  FailureCause no_verdict() const {
    const std::string start = "The fleet reached no verdict on " + name_ + ": ";
    if (!evidence_.verdict) {
      const bool is_lost =
          is_whole_region_outage(evidence_.fault) && is_only(&LabDeployment::Region::has_control);
      return {"control plane lost",
              start + (is_lost ? "the only control node was there" : "the control plane did not answer") +
                  ", and the name servers did not remove the region by themselves.",
              "observe", "Run control nodes in three regions, and let the name servers `observe`."};
    }
    const std::vector<wire::RegionHealthVote>& votes = evidence_.verdict->votes;
    const auto is_down = [](const wire::RegionHealthVote& vote) {
      return vote.state != wire::RegionHealthState::kUp;
    };
    const auto down = std::find_if(votes.begin(), votes.end(), is_down);
    const bool is_reported = std::ranges::any_of(evidence_.problems, [](const std::string& kind) {
      return kind == wire::describe_problem(wire::ProblemKind::kRegionInDoubt).name ||
             kind == wire::describe_problem(wire::ProblemKind::kTrafficVanished).name;
    });
    if (down == votes.end() && is_reported) {
      return {"only clients fail",
              start + "its observers were served, so the fault could lie in the clients' own networks. " +
                  "It reported its doubt.",
              "observe",
              "Run an observer in the network of these clients, or alert on the doubt and use "
              "`meridian region drain`."};
    }
    if (down == votes.end()) {
      return {"fault not detected",
              start + (votes.empty() ? "no observer voted." : "every observer found it up."), "health",
              "Check that observers probe the `addresses` that clients use, and lower `health.slow` or "
              "`health.fall`."};
    }
    const auto count = static_cast<std::uint64_t>(std::count_if(votes.begin(), votes.end(), is_down));
    return {detect_too_few_health_observers(setup_) ? "no third observer" : "no majority",
            start + format_count(count) + " of " + format_count_with_noun(votes.size(), "vote") +
                " found it down (" + down->why + "), which was not enough.",
            "observe", "Add an observer in another location: a region, or a node with `observe`."};
  }

  FailureCause stale() const {
    return {"TTL ignored",
            "Clients that keep a DNS answer beyond its TTL, or keep a failing connection, had errors for " +
                format_duration_us(evidence_.stale_last_failure_us) + ".",
            "stand_in",
            "DNS cannot move these clients. A `stand_in` or anycast moves the address instead, and "
            "`serve_from.next` gives browsers a second one."};
  }

  bool is_ill() const {
    return evidence_.verdict && evidence_.verdict->state == wire::RegionHealthState::kIll;
  }

  const LabDeployment& setup_;
  const FaultEvidence& evidence_;
  const std::string& name_;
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
  for (const FailureCause& cause : diagnosis.causes) lines.push_back(cause.why + " " + cause.fix);
  return lines;
}

}  // namespace meridian::drill
