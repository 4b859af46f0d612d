#include "control-plane/drill/analysis/failover_explanation.h"

#include <algorithm>

#include "control-plane/drill/environment/lab_deployment.h"
#include "control-plane/drill/report/number_format.h"
#include "lib/wire/problem_catalogue.h"

namespace meridian::drill {
namespace {

class FailoverExplainer {
 public:
  FailoverExplainer(const LabDeployment& setup, const FaultEvidence& seen)
      : setup_(setup),
        evidence_(seen),
        name_(seen.failing_region()),
        fault_(seen.further_cause ? parse_fault(seen.further_cause->fault).value_or(Fault::kNetwork)
                                  : seen.fault) {}

  FailureCause explain() const {
    if (evidence_.false_recoveries > 0) return unstable_verdict();
    return evidence_.has_recovered ? delay() : no_failover();
  }

 private:
  bool has_primary_origin() const {
    return std::any_of(setup_.origins.begin(), setup_.origins.end(), [&](const LabDeployment::Origin& each) {
      return each.region == name_ && !each.is_backup;
    });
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
    if (evidence_.fails_elsewhere || fault_ == Fault::kOrigin503 || fault_ == Fault::kOriginCut) {
      return {"fetches rerouted",
              "Cache misses failed until the edges had found another path to an origin. " + end,
              setup_.has_origin_checks ? "upstream.connect_timeout" : "health_check",
              std::string("A lower `upstream.connect_timeout`") +
                  (setup_.has_origin_checks ? " or `health_check.interval`" : ", or a `health_check`,") +
                  " lets edges give up on an origin sooner."};
    }
    const std::optional<std::int64_t> detected_us = detection_us();
    if (is_partial_network_fault(fault_) && !detected_us) {
      return {
          "ended without failover", "The errors ended before any client had left " + name_ + ". " + end,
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
    if (evidence_.last_outcome == RequestOutcome::kNoAddress) {
      return {"no DNS answers", "Resolvers got no address for the site from any name server.",
              "steering.name_servers", "Run name servers in more regions: `steering.name_servers`."};
    }
    if (!setup_.has_health && affects_region_edges(fault_) && !evidence_.fails_elsewhere) {
      return {"no health checks", "The configuration has no `health` block, so nobody probed " + name_ + ".",
              "health", "Add `health: {}` to the configuration."};
    }
    if (evidence_.fault_us < evidence_.limit_us) {
      return {"fault too short",
              "The fault ended after " + format_duration_us(evidence_.fault_us) +
                  ", but with this TTL and these health settings a failover can take " +
                  format_duration_us(evidence_.limit_us) + ".",
              evidence_.answer_us ? "steering.ttl" : "",
              evidence_.answer_us ? "Drill with a longer --for, or lower `steering.ttl`."
                                  : "Drill with a longer --for."};
    }
    if (evidence_.is_everywhere && evidence_.findings.missed_move.empty()) {
      return {"fault in every region", "Every region had a fault, and requests failed in each.", "",
              "No failover helps against that."};
    }
    const LabDeployment::Region* const region = setup_.find_region(name_);
    if (fault_ == Fault::kEdgeHang && evidence_.verdict_us && region != nullptr && !region->anycast.empty()) {
      return {"anycast route stays", "The fleet found the hung edge, but routers kept sending clients to it.",
              "announce", "Check `announce` of the edges, and run BIRD with the output of `meridian bird`."};
    }
    if (setup_.shield == name_ && fault_ == Fault::kErrors) {
      return {
          "shield passes errors on",
          name_ +
              " is the shield. Its 5xx responses reach the other regions until their edges bypass it, and "
              "only then can observers find a better region.",
          "shield", "Try a longer `--for`, or remove `shield`, so that each region asks the origin itself."};
    }
    const bool is_origin_fault =
        fault_ == Fault::kOrigin503 || (fault_ == Fault::kOriginCut && setup_.shield == name_);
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
    if (!setup_.has_outside_name_server &&
        setup_.are_only({name_}, &LabDeployment::Region::has_name_server)) {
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
    if (is_partial_network_fault(fault_) && has_primary_origin()) {
      return {"origin stays in use",
              "Requests in other regions" + failures + ". Edges kept using the origin in " + name_ +
                  ", because enough of their probes reached it.",
              "origins", "Be ready to give that origin `backup: true` during such a fault."};
    }
    if (setup_.shield == name_ && fault_ != Fault::kOrigin503) {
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
          is_whole_region_outage(fault_) && setup_.are_only({name_}, &LabDeployment::Region::has_control);
      return {"control plane lost",
              start + (is_lost ? "the only control node was there" : "the control plane did not answer") +
                  ", and the name servers did not remove the region by themselves.",
              "observe", "Run control nodes in three regions, and let the name servers `observe`."};
    }
    // The votes may be those of a pause.
    if (evidence_.pause_us > 0 && !evidence_.further_cause) {
      return {"short outages", start + "its observers found no outage, or none that lasted long enough.",
              "health.timeout",
              "If the fault affects probes, a lower `health.timeout` or `health.fall` detects it."};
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
    if (down == votes.end() && !votes.empty() && is_reported) {
      return {
          "only clients fail",
          start + "its observers were served, so the fault could lie in the clients' own networks.", "",
          "Alert on `region-in-doubt` and `traffic-vanished`, and be ready to use `meridian region drain`."};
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

  bool is_ill() const {
    return evidence_.verdict && evidence_.verdict->state == wire::RegionHealthState::kIll;
  }

  const LabDeployment& setup_;
  const FaultEvidence& evidence_;
  const std::string& name_;
  const Fault fault_;
};

}  // namespace

FailureCause explain_failed_requests(const LabDeployment& setup, const FaultEvidence& evidence) {
  return FailoverExplainer(setup, evidence).explain();
}

}  // namespace meridian::drill
